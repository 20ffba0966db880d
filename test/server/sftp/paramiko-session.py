"""Copies a tree to REMOTE through temporary names and back, then cuts an upload. The user may only use REMOTE."""
import os
import stat
import sys

import paramiko

port, user, password, source, remote, copy = sys.argv[1:]
ssh = paramiko.SSHClient()
ssh.set_missing_host_key_policy(paramiko.AutoAddPolicy())
# The key is refused first, as for a user who has one in ~/.ssh.
ssh.connect('127.0.0.1', int(port), user, password, paramiko.ECDSAKey.generate(),
            allow_agent=False, look_for_keys=False, banner_timeout=150, auth_timeout=150)
sftp = ssh.open_sftp()

for directory, _, names in os.walk(source):
    target = remote + directory[len(source):]
    sftp.mkdir(target)
    for name in names:
        sftp.put(f'{directory}/{name}', f'{target}/{name}.part')
        sftp.rename(f'{target}/{name}.part', f'{target}/{name}')


def download(directory, target):
    os.mkdir(target)
    for entry in sftp.listdir_attr(directory):
        fetch = download if stat.S_ISDIR(entry.st_mode) else sftp.get
        fetch(f'{directory}/{entry.filename}', f'{target}/{entry.filename}')


download(remote, copy)
try:
    sftp.open('/docs/forbidden', 'w')
except PermissionError:
    print('denied', flush=True)

cut = sftp.open(f'{remote}/cut', 'w')
cut.write(bytes(3_000_000))
os._exit(0)
