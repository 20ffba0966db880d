/*
 * Adds latency on Linux 5.19 or later, to any program alike. Not every kernel has netem or dm-delay, and LD_PRELOAD does
 * not reach Go programs. Delays overlap, so they do not limit bandwidth.
 *
 *   delay packets MICROSECONDS DEVICE      Returns each packet that is routed to a TUN device, after the delay.
 *   delay syncs MICROSECONDS COMMAND...    Becomes the command, each of whose syncs starts after the delay.
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/if_tun.h>
#include <linux/seccomp.h>
#include <net/if.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

struct item {
  struct item *next;
  long due_us;
  ssize_t size;
  union {
    char packet[66000];
    struct seccomp_notif call;
  };
};

static long now_us(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

/* Releases each item `delay_us` after it was received, until the parent process ends. */
static void relay(int fd, long delay_us, int (*receive)(int, struct item *), void (*release)(int, struct item *)) {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  /* A wait for a busy CPU would add to the delay. */
  setpriority(PRIO_PROCESS, 0, -20);
  struct item *first = NULL, *last = NULL, *spare = NULL;
  for (;;) {
    long wait_us = first ? first->due_us - now_us() : 1000000;
    if (wait_us <= 0) {
      struct item *item = first;
      release(fd, item);
      first = item->next;
      item->next = spare;
      spare = item;
      continue;
    }
    struct timespec wait = {wait_us / 1000000, wait_us % 1000000 * 1000};
    if (ppoll(&(struct pollfd){fd, POLLIN, 0}, 1, &wait, NULL) <= 0) continue;
    if (!spare && !(spare = calloc(1, sizeof *spare))) err(1, "calloc");
    if (!receive(fd, spare)) continue;
    struct item *item = spare;
    spare = item->next;
    item->next = NULL;
    item->due_us = now_us() + delay_us;
    *(first ? &last->next : &first) = item;
    last = item;
  }
}

static int receive_packet(int fd, struct item *item) {
  if ((item->size = read(fd, item->packet, sizeof item->packet)) < 0) err(1, "reading a packet");
  return 1;
}

static void release_packet(int fd, struct item *item) {
  if (write(fd, item->packet, item->size) < 0) err(1, "writing a packet");
}

static void delay_packets(long delay_us, const char *device) {
  struct ifreq request = {.ifr_flags = IFF_TUN | IFF_NO_PI | IFF_VNET_HDR};
  strncpy(request.ifr_name, device, IFNAMSIZ - 1);
  int fd = open("/dev/net/tun", O_RDWR);
  /* With segmentation offload, one packet carries up to 64 KiB. */
  if (fd < 0 || ioctl(fd, TUNSETIFF, &request) || ioctl(fd, TUNSETOFFLOAD, TUN_F_CSUM | TUN_F_TSO4))
    err(1, "opening the TUN device %s", device);
  relay(fd, delay_us, receive_packet, release_packet);
}

/* Both fail if the caller has been interrupted or has ended. */
static int receive_call(int fd, struct item *item) {
  memset(&item->call, 0, sizeof item->call);
  return ioctl(fd, SECCOMP_IOCTL_NOTIF_RECV, &item->call) == 0;
}

static void release_call(int fd, struct item *item) {
  struct seccomp_notif_resp response = {.id = item->call.id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
  ioctl(fd, SECCOMP_IOCTL_NOTIF_SEND, &response);
}

/* A filter cannot see the flags of a descriptor. MinIO writes once to a file with O_DSYNC, so its opening is delayed. */
static void delay_syncs(long delay_us, char **command) {
  struct sock_filter filter[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 4, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 3, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_openat, 0, 3),
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args[2])),
      BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, O_DSYNC, 0, 1),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
  };
  struct sock_fprog program = {sizeof filter / sizeof *filter, filter};
  /* Signals, which Go uses for scheduling, must not restart the delay. */
  int flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
  int fd = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program);
  if (fd < 0) err(1, "installing the seccomp filter");
  pid_t child = fork();
  if (child < 0) err(1, "fork");
  if (child == 0) relay(fd, delay_us, receive_call, release_call);
  execvp(command[0], command);
  err(1, "starting %s", command[0]);
}

int main(int count, char **args) {
  if (count == 4 && !strcmp(args[1], "packets")) delay_packets(atol(args[2]), args[3]);
  if (count >= 4 && !strcmp(args[1], "syncs")) delay_syncs(atol(args[2]), args + 3);
  errx(2, "usage: delay packets MICROSECONDS DEVICE, or delay syncs MICROSECONDS COMMAND...");
}
