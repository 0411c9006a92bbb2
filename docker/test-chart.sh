# Part of docker/test.sh: starts all components as Tempo's Helm chart does, and sends a span through.

# They share one loopback interface, each with an address of its own in place of a pod's.
chart_hosts() {
    cat << END
127.0.0.1 localhost
127.0.0.2 kafka
127.0.0.11 tempo-distributor
127.0.0.12 tempo-live-store-0
127.0.0.13 tempo-block-builder-0
127.0.0.14 tempo-query-frontend tempo-query-frontend-discovery
127.0.0.15 tempo-querier
127.0.0.16 tempo-backend-scheduler
127.0.0.17 tempo-backend-worker
END
}

chart_kafka() { # A broker of the libraries that the tests use
    local repository=${MAVEN_REPOSITORY:-$HOME/.m2/repository} folder
    folder=$(folder kafka 0:0 755)
    if [ ! -s "$work/classpath" ]; then
        run run --rm --network none --ulimit nofile=4096:4096 --ulimit nproc=4096:4096 \
            -v "$repository:/opt/maven/repository:O" -v "$work/checkout:/src:O" -v "$work:/work" -w /src \
            localhost/base mvn -q -B -pl tests/servers/kafka dependency:build-classpath \
            -Dmdep.outputFile=/work/classpath > "$work/classpath.log" 2>&1 \
            || fail "the libraries of a Kafka broker: see $work/classpath.log"
    fi
    kafka_files "$folder" kafka 9092
    start kafka -v "$repository:/opt/maven/repository:ro" -v "$folder:/kafka" -w /kafka -v "$work/hosts:/etc/hosts:ro" \
        localhost/base java -Xmx384m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -cp "$(< "$work/classpath")" \
        kafka.Kafka server.properties
    await kafka '' bash -c '< /dev/tcp/kafka/9092'
}

# The chart's pod settings: user, capabilities, file systems, folders, arguments. The
# addresses are extra arguments, as its extraArgs take them.
chart_pod() { # NAME TARGET MEMORY
    local address
    address=$(awk -v name="$1" '$2 == name { print $1 }' "$work/hosts")
    network=container:kafka start "$1" --uts private --hostname "$1" -v "$work/hosts:/etc/hosts:ro" \
        --user 1000:1000 --cap-drop all --security-opt no-new-privileges --read-only --read-only-tmpfs=false \
        --memory "$3" -e GOMEMLIMIT=400MiB -e GOGC=80 \
        -v "$work/conf:/conf:ro" -v "$work/runtime-config:/runtime-config:ro" \
        -v "$(folder "$1" 0:1000 2777):/var/tempo" -v "$work/traces:/var/tempo/traces" \
        tempo "-target=$2" -config.file=/conf/tempo.yaml \
        "-server.http-listen-address=$address" "-server.grpc-listen-address=$address"
}

checks_chart() {
    local pod pods=(tempo-distributor tempo-live-store-0 tempo-block-builder-0 tempo-query-frontend tempo-querier
        tempo-backend-scheduler tempo-backend-worker)
    step "Kafka, for the Helm chart"
    chart_hosts > "$work/hosts"
    install -D -m 644 "$checkout/docker/chart/tempo.yaml" "$(folder conf 0:0 755)/tempo.yaml"
    echo 'overrides: {}' > "$(folder runtime-config 0:0 755)/overrides.yaml"
    folder traces 0:1000 2777 > /dev/null
    chart_kafka
    step "components as the Helm chart starts them"
    chart_pod tempo-distributor distributor 512m
    chart_pod tempo-live-store-0 live-store 768m
    chart_pod tempo-block-builder-0 block-builder 768m
    chart_pod tempo-query-frontend query-frontend 512m
    chart_pod tempo-querier querier 512m
    chart_pod tempo-backend-scheduler backend-scheduler 512m
    chart_pod tempo-backend-worker backend-worker 512m
    for pod in "${pods[@]}"; do
        await "$pod" ready curl -sS --fail-with-body "http://$pod:3200/ready"
        await "$pod" version curl -sS --fail-with-body "http://$pod:3200/status/version"
    done
    step "a span from the distributor to an answer"
    await tempo-distributor '{' curl -sS --fail-with-body -H 'Content-Type: application/json' -d "$(span)" \
        http://tempo-distributor:4318/v1/traces
    await tempo-query-frontend "$trace" curl -sS \
        "http://tempo-query-frontend:3200/api/search?q=%7B%20name%20%3D%20%22checkout%22%20%7D"
    step "they stop in order"
    for pod in "${pods[@]}"; do
        stop "$pod"
    done
}
