# Shell functions that deploy the service "shop" to three machines, one replica at a time. See docs/production.md.
#
# Copy this file into the folder "production" of your project, and load it in the project's root:
#
#   . production/rollout.sh
#
# Loading it runs nothing. The functions take the id of a replica (a, b or c), and log in to its machine as root.
# There, each release has its own folder in /opt/shop, and /opt/shop/current links to the one that runs.

# The longest time for one call of ssh or scp, in seconds. It must suffice for "npm ci".
ssh_seconds=600

# The host:port at which others reach a replica's node. If it listens on all addresses, that is its advertised address,
# or else its address among the members or founders.
endpoint() {
  node -e "$settings_js"'
    const [id] = process.argv.slice(1);
    const own = `production/${id}/node.env`;
    const settings = settingsIn([...["production/cluster.env"].filter(fs.existsSync), own]);
    const nodeId = settings.HOLDFAST_NODE_ID || id;
    const listed = `${settings.HOLDFAST_MEMBERS},${settings.HOLDFAST_FOUNDERS}`.split(",")
      .map((item) => item.split("=").map((part) => part.trim()))
      .find(([name]) => name === nodeId);
    const address = [settings.HOLDFAST_LISTEN, settings.HOLDFAST_ADVERTISE, listed?.[1]]
      .map((text) => text?.trim())
      .find((text) => text && !/^\[?[0.:]*\]?:\d+$/.test(text));
    if (address === undefined) {
      fail(`${own}: HOLDFAST_LISTEN is missing or a wildcard, and no member is named ${JSON.stringify(nodeId)}: set HOLDFAST_ADVERTISE`);
    }
    if (!/^(\[[\w:.%-]+\]|[^\s:@/[\]]+):\d+$/.test(address)) fail(`expected host:port or [ipv6]:port for ${id}, got ${JSON.stringify(address)}`);
    console.log(address);' -- "$1"
}

# The host of that endpoint. An IPv6 address keeps its brackets, which scp needs and ssh refuses.
machine() ( address=$(endpoint "$1") && echo "${address%:*}" )

# Runs a command on the machine of a replica.
remote() ( host=$(machine "$1") && limited ssh "root@$(echo "$host" | tr -d '[]')" "$2" )

# Runs a holdfast command from this machine, with your certificate. For example: ops status
# It must be installed in the project or its workspace. npx would download any package of that name from the registry.
ops() (
  folder=$PWD
  until [ -x "$folder/node_modules/.bin/holdfast" ]; do
    [ -n "$folder" ] || { echo 'holdfast is not installed in this project: run "npm ci"' >&2; exit 127; }
    folder=${folder%/*}
  done
  endpoints=$(endpoint a) && endpoints=$endpoints,$(endpoint b) && endpoints=$endpoints,$(endpoint c) &&
  "$folder/node_modules/.bin/holdfast" "$@" --endpoints "$endpoints" --tls-dir production/ops
)

# Whether the node of a replica is ready. A second argument is passed on to "holdfast health". Status 69 means no.
health() { remote "$1" "cd /opt/shop/current && $(with_settings) node_modules/.bin/holdfast health ${2-}"; }

# Status 0 if systemd says that the service of a replica has no process, and 10 if it has one. Any other status means
# that the check has failed. A service that keeps crashing is "activating" while it waits for its restart.
is_down() {
  remote "$1" 'state=$(systemctl is-active shop)
    case $state in
      inactive | failed) ;;
      active | reloading | refreshing) exit 10 ;;
      activating | deactivating) pid=$(systemctl show --property MainPID --value shop) || exit 1; [ "$pid" = 0 ] || exit 10 ;;
      *) echo "systemctl does not say whether shop runs: $state" >&2; exit 1 ;;
    esac'
}

# Whether the service itself answers. 3000 is the PORT of cluster.env.
serves() { remote "$1" 'curl -fsS -m 5 --retry 5 --retry-connrefused http://127.0.0.1:3000/healthz'; }

# Waits until both the node and the service are ready.
ready() { health "$1" '--wait 60s' && serves "$1"; }

# Installs the project in the new folder $2, while the previous release keeps running. A replica gets only its own key.
upload() {
  remote "$1" "{ id shop || useradd --system shop; } && mkdir -p /opt/shop && mkdir $2" &&
  upload_host=$(machine "$1") &&
  limited scp package*.json holdfast-*.tgz *.mjs permissions.json "production/$1"/* \
    production/cluster.env production/shop.service "root@$upload_host:$2" &&
  remote "$1" "cd $2 && npm ci && chown shop tls.key"
}

# Whether the cluster can spare a replica, according to the holdfast command in the folder $2. A replica that is down
# needs no check.
can_stop() {
  is_down "$1" && return || checked=$?
  [ "$checked" = 10 ] || return "$checked"
  remote "$1" "cd $2 && $(with_settings) node_modules/.bin/holdfast health --can-stop"
}

# Restarts a replica with the release in the folder $2.
activate() {
  remote "$1" "ln -sfn $2 /opt/shop/current && cp $2/shop.service /etc/systemd/system &&
    systemctl enable shop && systemctl restart shop"
}

# Installs the project at one replica, and restarts it once the cluster can spare it. Gives up after a minute, with status 69
# if the cluster has refused, and otherwise with that of the failed check.
deploy() {
  release=/opt/shop/$(date +%Y%m%d-%H%M%S)
  upload "$1" "$release" || return
  deadline=$(($(date +%s) + 60))
  until can_stop "$1" "$release"; do
    checked=$?
    [ "$(date +%s)" -lt "$deadline" ] || return "$checked"
    sleep 1
  done
  activate "$1" "$release"
}

# Deploys to one replica, and waits until it is ready.
update() { deploy "$1" && ready "$1"; }

# Updates the replica $1 if it is broken. If it still runs, it is left alone unless both others, $2 and $3, are ready.
repair() {
  health "$1" && serves "$1" && return
  is_down "$1" || {
    checked=$?
    [ "$checked" = 10 ] || return "$checked"
    health "$2" && health "$3" || return 0
    # A node that is not ready may never agree to a stop. If only the check has failed, "update" asks as usual.
    health "$1" || [ $? != 69 ] || remote "$1" 'systemctl stop shop' || return
  }
  update "$1"
}

# Updates all replicas, and stops at the first failure. Broken replicas come first, so that repeating a rollout never
# brings a release that cannot start to a second machine.
rollout() {
  repair a b c && repair b a c && repair c a b &&
  update a && update b && update c &&
  ops doctor
}

# The rest serves the functions above. It uses Node.js, which all machines have.

# Runs ssh or scp. Gives up on a machine that is silent for 30 seconds, and with status 124 after $ssh_seconds.
limited() (
  program=$1
  shift
  set -- "$program" -o ConnectTimeout=30 -o ServerAliveInterval=10 -o ServerAliveCountMax=3 "$@"
  # Only the shell can call a function that you have defined in place of the program.
  if [ "$(command -v "$program")" = "$program" ]; then "$@"; exit; fi
  node -e "$run_js"'
    const [seconds, ...command] = process.argv.slice(1);
    run(command, { timeout: seconds * 1000 });' -- "$ssh_seconds" "$@"
)

# Prints the beginning of a remote command that runs its arguments with the HOLDFAST_ variables of the current folder.
# The other variables, such as NODE_OPTIONS, are meant for the service, and not for root.
with_settings() {
  printf "node -e '%s' --" "$settings_js$run_js"'
    run(process.argv.slice(1), { env: { ...process.env, ...settingsIn(["cluster.env", "node.env"]) } });'
}

# Reads the HOLDFAST_ variables by the rules of EnvironmentFile in systemd.exec(5). A value consists of quoted parts and
# a plain rest, in which spaces, quotes, "$" and "#" mean nothing special. The last assignment counts.
settings_js='
  const fs = require("node:fs");
  function fail(text) { console.error(text); process.exit(64); }
  function settingsIn(files) {
    const quoted = /[ \t]*(?:\x27([^\x27]*)\x27?|"((?:\\[^]|[^"\\])*)"?)/g;
    const plain = /[ \t]*(?<rest>(?:\\[^]?|[^\\\r\n])*)/;
    const entry = new RegExp(`[ \t\r\n]*(?:[#;][^\r\n]*|(?<key>[^\r\n]?[^=\r\n]*)(?:=(?<parts>(?:${quoted.source})*)${plain.source})?)`, "g");
    const unquote = (_, single, double) => single ?? double.replace(/\\(?:\n|(["\\`$]))/g, "$1");
    const settings = {};
    for (const file of files) {
      if (!fs.existsSync(file)) fail(`${file} is missing in ${process.cwd()}`);
      for (const { groups: { key = "", parts, rest } } of fs.readFileSync(file, "utf8").matchAll(entry)) {
        if (parts === undefined || !/^HOLDFAST_\w*[ \t]*$/.test(key)) continue;
        settings[key.trim()] = parts.replace(quoted, unquote) + rest.replace(/\\(?:[\r\n]|([^])|$)|[ \t]+$/g, "$1");
      }
    }
    return settings;
  }'

# Runs a command, and exits with its status.
run_js='
  function run([program, ...args], options) {
    const { status, error } = require("node:child_process").spawnSync(program, args, { stdio: "inherit", ...options });
    const isLate = error?.code === "ETIMEDOUT";
    if (error) console.error(isLate ? `${program} has not ended within ${options.timeout / 1000} s` : error.message);
    process.exit(isLate ? 124 : error ? 127 : (status ?? 1));
  }'
