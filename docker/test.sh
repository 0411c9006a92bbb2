#!/usr/bin/env bash
# Builds the image and starts it as people do, on a machine without Docker and without Docker Hub:
#   sudo docker/test.sh
# The base images are made of Debian's packages and this machine's JDK 25 and Maven. The build has
# no network; it takes libraries from Maven's local repository. The containers have only a loopback
# interface. Everything is kept in $TEMPO_IMAGE_TEST (/var/tmp/tempo-image-test), so the next run
# is quicker; to be rid of it, delete that folder.
set -euo pipefail
umask 022
checkout=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd)
work=${TEMPO_IMAGE_TEST:-/var/tmp/tempo-image-test}

fail() {
    echo "FAILED: $*" >&2
    exit 1
}
step() { echo "$(date +%T) $*"; }

need() {
    [ "$(id -u)" = 0 ] || fail "debootstrap needs root: run this with sudo"
    local package missing=()
    for package in buildah podman runc debootstrap; do
        command -v "$package" > /dev/null || missing+=("$package")
    done
    [ ${#missing[@]} = 0 ] && return
    command -v apt-get > /dev/null || fail "not installed: ${missing[*]}"
    step "installing ${missing[*]}"
    apt-get install -y -q --no-install-recommends "${missing[@]}" > "$work/apt.log" 2>&1 \
        || fail "apt-get install ${missing[*]}: see $work/apt.log"
}

# Images with the names of the real base images, apart from those of the machine's users.
storage=(--root "$work/images" --runroot "$work/run")
build() { buildah "${storage[@]}" "$@"; }
run() { podman "${storage[@]}" --runtime runc --cgroup-manager cgroupfs "$@"; }

# One image serves under the names of all FROM lines: Debian, a JDK and Maven without a network.
base_images() {
    local name names base=$work/base
    names=$(sed -n 's/^FROM \([^ ]*:[^ ]*\).*/\1/p' "$checkout/docker/Dockerfile")
    if [ ! -e "$base.made" ]; then
        step "making a base image"
        rm -rf "$base"
        debootstrap --variant=minbase --include=ca-certificates,curl bookworm "$base" \
            > "$work/debootstrap.log" 2>&1 || fail "debootstrap: see $work/debootstrap.log"
        local jdk maven
        jdk=$("$checkout/.ci/find-jdk")
        maven=$(mvn --version | sed -n 's/^Maven home: //p')
        mkdir -p "$base/opt/java"
        cp -rL "$jdk" "$base/opt/java/openjdk"
        cp -rL "$maven" "$base/opt/maven"
        cat > "$base/opt/maven/conf/settings.xml" << END
<settings><offline>true</offline><localRepository>/opt/maven/repository</localRepository></settings>
END
        touch "$base.made"
    fi
    for name in $names; do
        build inspect --type image "$name" > /dev/null 2>&1 && continue
        if ! build inspect --type image localhost/base > /dev/null 2>&1; then
            local container
            container=$(build from scratch)
            build add -q "$container" "$base" / > /dev/null
            build config --env JAVA_HOME=/opt/java/openjdk \
                --env PATH=/opt/java/openjdk/bin:/opt/maven/bin:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
                "$container"
            build commit -q --rm "$container" localhost/base > /dev/null
        fi
        build tag localhost/base "docker.io/library/$name"
    done
}

image() { # FOLDER: builds the image from a checkout and prints its id
    local repository=${MAVEN_REPOSITORY:-$HOME/.m2/repository}
    TMPDIR=$work/tmp build bud --layers --format docker --pull-never --runtime runc --network none \
        --volume "$repository:/opt/maven/repository:O" --iidfile "$work/id" \
        -f "$1/docker/Dockerfile" -t tempo "$1" \
        > "$work/build.log" 2>&1 || fail "the build: see $work/build.log"
    cat "$work/id"
}

checkout_copy() { # Copies the checkout, with changes that are not committed, for its owner only.
    rm -rf "$work/checkout"
    mkdir "$work/checkout"
    local files
    mapfile -d '' files < <(cd "$checkout" && git ls-files -z --cached --others --exclude-standard --deduplicate)
    (cd "$checkout" && printf '%s\0' "${files[@]}" | xargs -0 ls -d 2> /dev/null | tar -c --files-from=-) \
        | (umask 077 && tar -x --no-same-permissions --no-same-owner -C "$work/checkout")
}

# --- Starting and checking a container ---

# Limits that root may set everywhere, also in a container of its own. Health is asked for below:
# Podman's timers need systemd.
start() { # NAME OPTION... IMAGE ARGUMENT...
    local name=$1
    shift
    run rm -f -t 0 "$name" > /dev/null 2>&1 || true
    run create --name "$name" --network "${network:-none}" --no-healthcheck --ulimit nofile=4096:4096 \
        --ulimit nproc=4096:4096 "$@" > /dev/null
    run start "$name" > /dev/null
}

give_up() { # NAME MESSAGE
    run logs "$1" 2>&1 | tail -n 20 >&2
    fail "$2"
}

# Repeats a command until its output contains a text, for as long as the container runs.
await() { # NAME TEXT COMMAND...
    local name=$1 text=$2 answer='' end=$((SECONDS + 120))
    shift 2
    while [ $SECONDS -lt $end ] && [ "$(run inspect -f '{{.State.Running}}' "$name")" = true ]; do
        answer=$(run exec "$name" "$@" 2>&1) && [[ $answer == *"$text"* ]] && return
        sleep 0.3
    done
    give_up "$name" "$* in $name: expected $text, got $answer"
}

stop() { # NAME: with SIGTERM, and expects a clean exit
    run stop -t 90 "$1" > /dev/null
    local code
    code=$(run inspect -f '{{.State.ExitCode}}' "$1")
    [ "$code" = 0 ] || give_up "$1" "exit code $code after SIGTERM"
    run logs "$1" 2>&1 | tail -n 1 | grep -q stopped || give_up "$1" "the last line of the log is not the end"
}

folder() { # NAME OWNER MODE: a fresh folder
    rm -rf "${work:?}/$1"
    install -d -o "${2%:*}" -g "${2#*:}" -m "$3" "$work/$1"
    echo "$work/$1"
}

trace=4bf92f3577b34da6a3ce929d0e0e4736
span() {
    cat << END
{"resourceSpans":[{"resource":{"attributes":[{"key":"service.name","value":{"stringValue":"cart"}}]},
"scopeSpans":[{"spans":[{"traceId":"$trace","spanId":"00f067aa0ba902b7","name":"checkout","kind":2,
"startTimeUnixNano":"$(date +%s)000000000","endTimeUnixNano":"$(date +%s)250000000"}]}]}]}
END
}

# --- The checks ---

checks_build() {
    step "build from a checkout that only its owner may read"
    checkout_copy
    image "$work/checkout" > "$work/first"
    step "a change of the configuration leaves the image as it is"
    echo "# changed" >> "$work/checkout/config/single-process.yaml"
    image "$work/checkout" | cmp -s - "$work/first" || fail "a change of config/ made another image"
}

checks_server() {
    local data
    data=$(folder data 1000:1000 755)
    step "read-only, as user 1000: ready"
    start server --read-only --read-only-tmpfs=false --user 1000:1000 -v "$data:/var/tempo" tempo
    await server healthy tempo -health
    step "takes a request, answers a search"
    await server '{' curl -sS --fail-with-body -H 'Content-Type: application/json' -d "$(span)" \
        http://localhost:4318/v1/traces
    await server "$trace" curl -sS -G --data-urlencode 'q={ resource.service.name = "cart" }' \
        http://localhost:3200/api/search
    step "loads the image's native libraries"
    await server /usr/share/tempo/native/libzstd cat /proc/1/maps
    step "a command beside the server has a small heap"
    run exec -d -e JAVA_OPTS=-Xmx9g server tempo loadgen --duration 60s --rate 100 > /dev/null
    await server -Xmx256m sh -c 'cat /proc/[0-9]*/cmdline | tr "\0" " "'
    step "stops in order, and keeps what it has"
    stop server
    run start server > /dev/null
    await server "$trace" curl -sS "http://localhost:3200/api/search?q=%7B%20name%20%3D%20%22checkout%22%20%7D"
    step "nothing is left behind by a server that was killed"
    run kill -s KILL server > /dev/null
    touch "$data/.libraries/left.so"
    run start server > /dev/null
    await server healthy tempo -health
    [ ! -e "$data/.libraries/left.so" ] || fail "native libraries pile up in $data/.libraries"
    [ "$(ls "$data")" = tempo-data ] || fail "left behind in $data: $(ls "$data" | tr '\n' ' ')"
    run rm -f -t 0 server > /dev/null
}

# shellcheck source=docker/test-chart.sh
. "$checkout/docker/test-chart.sh"
# shellcheck source=docker/kafka.sh
. "$checkout/docker/kafka.sh"

# First the containers that share another one's network.
remove_containers() {
    local container
    for container in $(run ps -aq --sort created | tac); do
        run rm -f -t 0 "$container" > /dev/null
    done
}

mkdir -p "$work/tmp"
need
trap remove_containers EXIT
remove_containers
base_images
checks_build
checks_server
checks_chart
step "all checks passed"
