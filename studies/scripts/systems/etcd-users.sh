# etcd with a user, and JSON Web Tokens that expire after 10 s.
# shellcheck shell=bash disable=SC2034,SC2154,SC1091 # systems.sh sources this file, and shares its variables.
source "$files/etcd.sh"
seconds=60
etcd_flags=(--auth-token 'jwt,pub-key=jwt.pub,priv-key=jwt.key,sign-method=RS256,ttl=10s')
setup() { openssl genrsa -traditional -out jwt.key 2048 && openssl rsa -in jwt.key -pubout -out jwt.pub; } 2>/dev/null
prepare() {
  until_says true "$(node 1)/health"
  KEY=root:$(openssl rand -hex 12)
  curl -s "$(node 1)/v3/auth/user/add" -d "{\"name\": \"root\", \"password\": \"${KEY#*:}\"}"
  curl -s "$(node 1)/v3/auth/role/add" -d '{"name": "root"}'
  curl -s "$(node 1)/v3/auth/user/grant" -d '{"user": "root", "role": "root"}'
  curl -s "$(node 1)/v3/auth/enable" -d '{}'
  until_says 'user name is empty' "$(node 1)/v3/kv/range" -d '{"key": "YQ=="}'
}
