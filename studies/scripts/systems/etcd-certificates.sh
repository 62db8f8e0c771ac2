# etcd with client certificates, as kubeadm installs it.
# shellcheck shell=bash disable=SC2034,SC2154,SC1091 # systems.sh sources this file, and shares its variables.
source "$files/etcd.sh"
use_certificates
etcd_flags=(--client-cert-auth --trusted-ca-file ca.pem --cert-file server.pem --key-file server.key)
