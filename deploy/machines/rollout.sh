# Shell functions that deploy the service "shop" to three machines, one replica at a time. See docs/production.md.
#
# Copy this file into the folder "production" of your project, and load it in the project's root:
#
#   . production/rollout.sh
#
# Loading it runs nothing. The functions take the id of a replica (a, b or c), and log in to its machine as root.
# There, each release has its own folder in /opt/shop, and /opt/shop/current links to the one that runs.

# The host:port of a replica's node.
endpoint() { sed -n 's/^HOLDFAST_LISTEN=//p' "production/$1/node.env"; }

# Runs a command on the machine of a replica.
remote() { ssh "root@$(endpoint "$1" | cut -d : -f 1)" "$2"; }

# Runs a holdfast command from this machine, with your certificate. For example: ops status
ops() { npx holdfast "$@" --endpoints "$(endpoint a),$(endpoint b),$(endpoint c)" --tls-dir production/ops; }

# Whether the node of a replica is ready. A second argument is passed on to "holdfast health".
health() { remote "$1" "set -ae; cd /opt/shop/current; . ./cluster.env; . ./node.env; node_modules/.bin/holdfast health ${2-}"; }

# Whether the service itself answers. 3000 is the PORT of cluster.env.
serves() { remote "$1" 'curl -fsS -m 5 --retry 5 --retry-connrefused http://127.0.0.1:3000/healthz'; }

# Waits until both the node and the service are ready.
ready() { health "$1" '--wait 60s' && serves "$1"; }

# Installs the project in the new folder $2, while the previous release keeps running. A replica gets only its own key.
upload() {
  remote "$1" "{ id shop || useradd --system shop; } && mkdir -p /opt/shop && mkdir $2" &&
  scp package*.json holdfast-*.tgz *.mjs permissions.json "production/$1"/* \
    production/cluster.env production/shop.service "root@$(endpoint "$1" | cut -d : -f 1):$2" &&
  remote "$1" "cd $2 && npm ci && chown shop tls.key"
}

# Whether the cluster can spare a replica, according to the holdfast command in the folder $2. A replica that is down
# needs no check. Both tests share one SSH command, so that a failed login cannot be mistaken for a stopped service.
can_stop() { remote "$1" "set -ae; . $2/cluster.env; . $2/node.env; ! systemctl is-active --quiet shop || $2/node_modules/.bin/holdfast health --can-stop"; }

# Restarts a replica with the release in the folder $2.
activate() {
  remote "$1" "ln -sfn $2 /opt/shop/current && cp $2/shop.service /etc/systemd/system &&
    systemctl enable shop && systemctl restart shop"
}

# Installs the project at one replica, and restarts it once the cluster can spare it. Gives up with status 69 after a minute of refusals.
deploy() {
  release=/opt/shop/$(date +%Y%m%d-%H%M%S)
  upload "$1" "$release" || return
  deadline=$(($(date +%s) + 60))
  until can_stop "$1" "$release"; do
    [ "$(date +%s)" -lt "$deadline" ] || return 69
    sleep 1
  done
  activate "$1" "$release"
}

# Deploys to one replica, and waits until it is ready.
update() { deploy "$1" && ready "$1"; }

# Updates the replica $1 if it is broken. If it still runs, it is left alone unless both others, $2 and $3, are ready.
repair() {
  health "$1" && serves "$1" && return
  if remote "$1" 'systemctl is-active --quiet shop'; then
    health "$2" && health "$3" || return 0
    # A node that is not ready may never agree to a stop.
    health "$1" || remote "$1" 'systemctl stop shop' || return
  fi
  update "$1"
}

# Updates all replicas, and stops at the first failure. Broken replicas come first, so that repeating a rollout never
# brings a release that cannot start to a second machine.
rollout() {
  repair a b c && repair b a c && repair c a b &&
  update a && update b && update c &&
  ops doctor
}
