# Replaces two functions of rollout.sh, for an upgrade from Holdfast 0.4.0 or a rollback to it. See docs/upgrades.md.
# Load it after the rollout.sh of the same release. No other installation needs it.

# The tutorial of 0.4.0 installed the service directly in /opt/shop.
health() { remote "$1" "cd /opt/shop && { cd current 2>/dev/null || true; } && node_modules/.bin/holdfast health ${2-}"; }

# 0.4.0 lacks --can-stop, so this uses the last installed command that has it. That command needs permissions to check
# nodes of 0.4.0. It gets a copy of the certificate and private key of "ops", which is deleted after the check.
can_stop() {
  command -v is_down >/dev/null || { echo 'load the rollout.sh of the same release before from-0.4.0.sh' >&2; return 64; }
  is_down "$1" && return || checked=$?
  [ "$checked" = 10 ] || return "$checked"
  tar -cf - -C production/ops ca.crt tls.crt tls.key | remote "$1" "set -e; cd $2"'
    copy=$(mktemp -d)
    delete_copy() { rm -r "$copy"; }
    trap delete_copy EXIT
    trap "exit 1" HUP INT PIPE TERM
    tar -xof - -C "$copy"
    for holdfast in $(ls -r /opt/shop/[0-9]*/node_modules/.bin/holdfast); do
      $holdfast health --help | grep -q can-stop && break
    done
    '"$(with_settings)"' env HOLDFAST_TLS_DIR="$copy" "$holdfast" health --can-stop'
}
