/** A loopback name that is not exempt from proxies, unlike `localhost`. */
export const HOST = 'store.localhost';

/** Self-signed for that name, and valid from 2020 to 2120; the key protects nothing. */
export const certificate = {
  cert: `-----BEGIN CERTIFICATE-----
MIIBhDCCASmgAwIBAgIUD+pZqYU6XRkXQiKDICxeglCQ+iEwCgYIKoZIzj0EAwIw
GjEYMBYGA1UEAwwPc3RvcmUubG9jYWxob3N0MCAXDTIwMDEwMTAwMDAwMFoYDzIx
MjAwMTAxMDAwMDAwWjAaMRgwFgYDVQQDDA9zdG9yZS5sb2NhbGhvc3QwWTATBgcq
hkjOPQIBBggqhkjOPQMBBwNCAARF7ySne50L7IvR0yrdBslOPIvMx8/A8Ei6vR40
6XCoe/VmkVBaa7lz9W8vMqamaXuTZvxSTh8/SqJ7nv1acpyXo0swSTAaBgNVHREE
EzARgg9zdG9yZS5sb2NhbGhvc3QwDAYDVR0TBAUwAwEB/zAdBgNVHQ4EFgQUL93d
JVUj4Qc3T/jCch7fH3OiApswCgYIKoZIzj0EAwIDSQAwRgIhAL4f8qHkM+nncO+H
YwQEliYHtbfL1nb1zshtxqLTgtDhAiEAiitoSWqLNpCRDqehYNdwVEPCnakNKMu3
YX/nj70D+UQ=
-----END CERTIFICATE-----
`,
  key: `-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgow/tkLKDl7xNK4Km
/9BtzQ7sITgRMxEF2C0OuD4FIzShRANCAARF7ySne50L7IvR0yrdBslOPIvMx8/A
8Ei6vR406XCoe/VmkVBaa7lz9W8vMqamaXuTZvxSTh8/SqJ7nv1acpyX
-----END PRIVATE KEY-----
`,
};
