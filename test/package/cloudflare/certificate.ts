// The stand-in's certificate: self-signed for this test, valid for a century, and trusted by nobody else.

/** For `*.example.com`, `*.team.workers.dev` and `api.cloudflare.test`. */
export const ZONE_CERTIFICATE = `-----BEGIN CERTIFICATE-----
MIIB1zCCAXygAwIBAgIUYtttszS45Ron5uS5LyN4RVlU/44wCgYIKoZIzj0EAwIw
HTEbMBkGA1UEAwwSTWVyaWRpYW4gdGVzdCB6b25lMCAXDTI2MTIyNTE4MzY1MVoY
DzIxMjYxMjAxMTgzNjUxWjAdMRswGQYDVQQDDBJNZXJpZGlhbiB0ZXN0IHpvbmUw
WTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAAQ2CCm8vvRELRbl9jNxiyyM1Z+UlJP9
TYYgngmS7dxZfCd3gZCobZygx8TxxtTjbJ6k0gHaP84trdUql9/b7/muo4GXMIGU
MB0GA1UdDgQWBBSEvdkJPFicuw4ovzNVNi0Xn61GBDAfBgNVHSMEGDAWgBSEvdkJ
PFicuw4ovzNVNi0Xn61GBDAPBgNVHRMBAf8EBTADAQH/MEEGA1UdEQQ6MDiCDSou
ZXhhbXBsZS5jb22CE2FwaS5jbG91ZGZsYXJlLnRlc3SCEioudGVhbS53b3JrZXJz
LmRldjAKBggqhkjOPQQDAgNJADBGAiEAzIlfpsT0xSAA5m3GaMwO09jnEtHpPBRv
KdKFBDF+0UwCIQCpm7llHsA3bG1uUvrHeqKLIfiSDg4dX0P/WqzrqwxtkA==
-----END CERTIFICATE-----`;

/** Its key. */
export const ZONE_KEY = `-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQg5yR4mE9SitC3gBSl
oAQNjVNuDTGDh9NcW5P77tOWMHehRANCAAQ2CCm8vvRELRbl9jNxiyyM1Z+UlJP9
TYYgngmS7dxZfCd3gZCobZygx8TxxtTjbJ6k0gHaP84trdUql9/b7/mu
-----END PRIVATE KEY-----`;
