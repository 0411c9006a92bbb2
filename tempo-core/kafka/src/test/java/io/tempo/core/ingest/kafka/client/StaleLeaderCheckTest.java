package io.tempo.core.ingest.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.Eventually;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.MetadataResponse.PartitionMetadata;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Whose word counts. {@code ReplacedLeaderTest} of the host tests cuts off a real leader. */
final class StaleLeaderCheckTest {

    private static final List<Integer> REPLICAS = List.of(1, 2, 3);

    @AutoClose private final Broker first = new Broker();
    @AutoClose private final Broker second = new Broker();

    @AutoClose
    private final StaleLeaderCheck check =
            new StaleLeaderCheck(Map.of("bootstrap.servers", "127.0.0.1:" + first.port()));

    /** Broker 1 leads. Broker 4 lacks the partition, and -1 is a configured address. */
    private static List<Integer> witnesses(List<Integer> replicas, Integer... inSync) {
        PartitionMetadata partition =
                new PartitionMetadata(
                        Errors.NONE,
                        new TopicPartition("spans", 0),
                        Optional.of(1),
                        Optional.of(7),
                        replicas,
                        List.of(inSync),
                        List.of());
        return Stream.of(-1, 1, 2, 3, 4)
                .filter(id -> StaleLeaderCheck.isWitness(id, partition))
                .toList();
    }

    @Test
    void onlyInSyncFollowersConfirmALeader() {
        assertThat(witnesses(REPLICAS, 1, 2, 3)).containsExactly(2, 3);
        assertThat(witnesses(REPLICAS, 1, 3)).containsExactly(3);
        assertThat(witnesses(List.of(1, 2), 1, 2)).containsExactly(2);
    }

    @Test
    void aLeaderWithoutInSyncFollowersConfirmsItselfOnlyAmongTwoReplicas() {
        assertThat(witnesses(REPLICAS, 1)).containsExactly(2, 3);
        assertThat(witnesses(List.of(1, 2), 1)).containsExactly(-1, 1, 2, 3, 4);
    }

    @Test
    void anEligibleReplicaThatTookOverGivesItsEpoch() throws Exception {
        first.partition = partition(1, 7, REPLICAS, 1);
        second.partition = partition(2, 8, REPLICAS, 2);

        // Each calls itself the leader, and the third replica is down.
        assertThat(epochs()).isEmpty();

        second.partition = partition(3, 9, REPLICAS, 2, 3);
        awaitEpoch(9);
    }

    /** Azure Event Hubs has one broker, which lists neither replicas nor leader epochs. */
    @Test
    void aServiceThatListsNoReplicasIsBelieved() {
        first.partition = new MetadataResponsePartition().setLeaderId(1);
        awaitEpoch(-1);
    }

    @Test
    void aSingleReplicaNeedsNoResponseAndHasNoEpoch() throws Exception {
        first.partition = partition(2, 7, List.of(2), 2);
        awaitEpoch(-1);

        first.close();
        second.close();

        assertThat(epochs()).isEqualTo(Map.of(0, -1));
    }

    @Test
    void aPartitionThatGetsReplicasIsChecked() {
        first.partition = partition(1, 7, List.of(1), 1);
        awaitEpoch(-1);

        second.partition = partition(1, 8, REPLICAS, 1, 2);
        first.partition = second.partition;

        awaitEpoch(8);
    }

    private Map<Integer, Integer> epochs() throws InterruptedException {
        return check.epochs("spans", List.of(0));
    }

    private void awaitEpoch(int epoch) {
        Eventually.passes(
                "the leader is confirmed", () -> assertThat(epochs()).isEqualTo(Map.of(0, epoch)));
    }

    private static MetadataResponsePartition partition(
            int leader, int epoch, List<Integer> replicas, Integer... inSync) {
        return new MetadataResponsePartition()
                .setLeaderId(leader)
                .setLeaderEpoch(epoch)
                .setReplicaNodes(replicas)
                .setIsrNodes(List.of(inSync));
    }

    /** Answers requests for metadata with its own view of partition 0. */
    private final class Broker implements AutoCloseable {

        volatile MetadataResponsePartition partition;
        private final ServerSocket socket;

        Broker() {
            try {
                socket = new ServerSocket(0, 10, InetAddress.ofLiteral("127.0.0.1"));
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            Thread.ofVirtual().start(this::accept);
        }

        int port() {
            return socket.getLocalPort();
        }

        /** Each connection has a thread, which starts the one for the next connection. */
        private void accept() {
            try (Socket client = socket.accept()) {
                Thread.ofVirtual().start(this::accept);
                serve(client, this);
            } catch (IOException _) {
                // The client or the test has ended.
            }
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }

    private void serve(Socket client, Broker broker) throws IOException {
        DataInputStream in = new DataInputStream(client.getInputStream());
        DataOutputStream out = new DataOutputStream(client.getOutputStream());
        while (true) {
            RequestHeader request =
                    RequestHeader.parse(ByteBuffer.wrap(in.readNBytes(in.readInt())));
            if (broker.socket.isClosed()) {
                return;
            }
            ResponseHeader header = request.toResponseHeader();
            ByteBuffer response =
                    RequestUtils.serialize(
                            header.data(),
                            header.headerVersion(),
                            request.apiKey() == ApiKeys.METADATA
                                    ? metadata(broker.partition)
                                    : versions(),
                            request.apiVersion());
            out.writeInt(response.remaining());
            out.write(Utils.toArray(response));
        }
    }

    private static ApiVersionsResponseData versions() {
        ApiVersionsResponseData versions = new ApiVersionsResponseData();
        versions.apiKeys()
                .add(new ApiVersion().setApiKey(ApiKeys.METADATA.id).setMaxVersion((short) 7));
        return versions;
    }

    private MetadataResponseData metadata(MetadataResponsePartition partition) {
        MetadataResponseData metadata = new MetadataResponseData();
        for (Broker broker : List.of(first, second)) {
            metadata.brokers()
                    .add(
                            new MetadataResponseBroker()
                                    .setNodeId(metadata.brokers().size() + 1)
                                    .setHost("127.0.0.1")
                                    .setPort(broker.port()));
        }
        metadata.topics()
                .add(
                        new MetadataResponseTopic()
                                .setName("spans")
                                .setPartitions(List.of(partition)));
        return metadata;
    }
}
