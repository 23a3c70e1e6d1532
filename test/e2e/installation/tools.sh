#!/bin/bash
# Stands in for the programs with which docs/production.md reaches and runs its machines, by the name under which it is called.
# A machine is the folder $MACHINES/ADDRESS, whose file local.sed gives it paths and ports of its own.
set -e

is_active() { [ -s "$MACHINE/pid" ]; }

stop() {
  if is_active; then kill "$(cat "$MACHINE/pid")"; fi
  while is_active; do sleep 0.05; done
}

setting() { sed -n "s/^$1=//p" "$MACHINE/etc/systemd/system/shop.service"; }

# Like systemd, it passes on no setting of its caller.
supervise() {
  cd "$(setting WorkingDirectory)"
  env -i PATH="$PATH" NODE_COMPILE_CACHE="${NODE_COMPILE_CACHE-}" $(cat $(setting EnvironmentFile)) $(setting ExecStart) 3>&- &
  echo $! > "$MACHINE/pid"
  exec 3>&-
  wait $! || echo "exit code $?" >> "$MACHINE/failures"
  : > "$MACHINE/pid"
}

# The pipe closes when the pid is written.
start() { (exec 3>&1 < /dev/null >> "$MACHINE/log" 2>&1; supervise &) | cat; }

# A package file holds the path of a build, and package.json the name of that file.
install() {
  mkdir -p node_modules/.bin
  ln -sfn "$(cat "$(cut -d '"' -f 4 package.json)")" node_modules/holdfast
  ln -sf "$PACKAGES/express" "$PACKAGES/pino" node_modules
  printf '#!/bin/sh\nexec node %s/node_modules/holdfast/dist/src/cli/main.js "$@"\n' "$PWD" > node_modules/.bin/holdfast
  chmod +x node_modules/.bin/holdfast
}

# The options of ssh and scp.
while [ "${1-}" = -o ]; do shift 2; done

case "${0##*/} $*" in
  'ssh root@'*)
    export MACHINE=$MACHINES/${1#root@}
    # This is the default of the command.
    HOLDFAST_HEALTH_LISTEN=$(sed -f "$MACHINE/local.sed" <<< 127.0.0.1:8400)
    export HOLDFAST_HEALTH_LISTEN TMPDIR=$MACHINE/tmp
    cd "$MACHINE"
    exec sh -c "$(sed -f local.sed <<< "$2")" ;;
  'scp '*)
    IFS=@: read -r _ address folder <<< "${!#}"
    for file in "${@:1:$#-1}"; do
      sed -f "$MACHINES/$address/local.sed" "$file" > "$MACHINES/$address$folder/${file##*/}"
      chmod --reference "$file" "$MACHINES/$address$folder/${file##*/}"
    done ;;
  'systemctl is-active --quiet shop') is_active ;;
  'systemctl is-active shop') if is_active; then echo active; else echo inactive; exit 3; fi ;;
  'systemctl stop shop') stop ;;
  'systemctl restart shop' | 'systemctl enable --now shop') stop; start ;;
  'systemctl enable shop' | 'id shop' | 'chown shop tls.key') ;;
  'npm install '*) echo "{ \"holdfast\": \"$2\" }" > package.json; install ;;
  'npm ci') install ;;
  'npx holdfast '*) exec node_modules/.bin/holdfast "${@:2}" ;;
  *) echo "not simulated: ${0##*/} $*" >&2; exit 127 ;;
esac
