# Settings of the unit torc-router@1. Copy this file to /etc/torc/router-1.yaml. torc-router(1) lists all settings.

# The cluster's id, seeds and public keys, and the router's access key. The user torc-router must own the key,
# with mode 0600.
cluster_file: /etc/torc/cluster.yaml
key_file: /etc/torc/router.key

# Clients need TLS. Those on other machines are refused until the user `default` has a password.
resp.listen: ""
resp.tls_listen: '[::]:7379'
tls-cert-file: /etc/torc/tls.crt
# The user torc-router must own this key too, with mode 0600.
tls-key-file: /etc/torc/tls.key
tls-auth-clients: no

# For cluster and Sentinel clients, with TLS. Each router needs a port of its own, and a host that the certificate names.
#resp.cluster_listen: '[::]:7380'
#resp.cluster_advertise: db1.example.com:7380

# /metrics, /healthz and /readyz.
#http.listen: 127.0.0.1:9379
# Beside /tmp, the unit may write only to /var/log/torc-router and /var/lib/torc-router.
#audit.file: /var/log/torc-router/audit-1.log
