# Read by scripts that start a Kafka broker.

# Writes the files for a single broker that is its own controller and runs in the folder.
kafka_files() { # FOLDER HOST PORT: the next port is the controller's
    mkdir "$1/data"
    printf 'version=1\ncluster.id=alone\nnode.id=1\ndirectory.id=AAAAAAAAAAAAAAAAAAAB1Q\n' > "$1/data/meta.properties"
    cat > "$1/server.properties" << END
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@$2:$(($3 + 1))
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://$2:$3,CONTROLLER://$2:$(($3 + 1))
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
log.dirs=data
auto.create.topics.enable=false
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
group.initial.rebalance.delay.ms=0
END
}
