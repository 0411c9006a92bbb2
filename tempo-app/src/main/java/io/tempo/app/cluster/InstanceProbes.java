package io.tempo.app.cluster;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.linecorp.armeria.client.Endpoint;

import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc.HealthFutureStub;
import io.tempo.app.cluster.InstanceStatus.State;
import io.tempo.app.clusterpb.InstanceReport;
import io.tempo.core.auth.InternalToken;
import io.tempo.core.config.Config;
import io.tempo.core.config.Target;
import io.tempo.core.ingest.kafka.ConsumerGroups;
import io.tempo.core.ingest.kafka.LiveStoreMember;
import io.tempo.core.ingest.kafka.PartitionOwners;
import io.tempo.core.ingest.kafka.SpanLogStatus;
import io.tempo.core.ingest.kafka.SpanLogSurvey;
import io.tempo.core.peers.MembershipSnapshot;
import io.tempo.core.peers.remote.PeerClient;
import io.tempo.core.server.GrpcChannels;
import io.tempo.querier.frontend.queue.JobQueue;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * Creates the {@link UnreportedInstances} for each deployment mode. A member of a consumer group
 * may be dead, so it counts only if it responds to gRPC's health check.
 */
public final class InstanceProbes {

    private static final Logger LOG = LoggerFactory.getLogger(InstanceProbes.class);
    private static final Duration DEADLINE = Duration.ofSeconds(2);

    private interface Connector<M> {
        HealthFutureStub connect(M member) throws IOException;
    }

    private InstanceProbes() {}

    /**
     * Creates the probe of a query-frontend, which finds connected queriers and responding
     * live-stores.
     */
    public static UnreportedInstances ofComponents(
            Config config,
            InternalToken token,
            JobQueue queue,
            PartitionOwners owners,
            Clock clock) {
        SpanLogSurvey survey = new SpanLogSurvey(config.ingest().kafka(), clock);
        return known -> {
            List<InstanceStatus> found = new ArrayList<>(queriers(queue.querierNames(), known));
            List<String> reporting = reporting(known, Target.LIVE_STORE);
            List<LiveStoreMember> silent =
                    owners.ownership().owners().stream()
                            .flatMap(List::stream)
                            .distinct()
                            .filter(member -> !reporting.contains(member.instance()))
                            .toList();
            for (LiveStoreMember member : respondingLiveStores(silent, config, token)) {
                String group =
                        ConsumerGroups.liveStores(config.ingest().kafka(), member.instance());
                found.add(
                        InstanceStatus.present(
                                Target.LIVE_STORE,
                                member.instance(),
                                member.zone(),
                                lagRecords(survey.now(), member, group)));
            }
            return found;
        };
    }

    private static List<InstanceStatus> queriers(
            List<String> connected, List<InstanceStatus> known) {
        List<String> reporting = reporting(known, Target.QUERIER);
        List<String> others = new ArrayList<>(connected);
        reporting.forEach(others::remove);
        // Without a configured id, a querier may spell its host's name in two ways.
        return others.stream()
                .limit(Math.max(0, connected.size() - reporting.size()))
                .map(name -> InstanceStatus.present(Target.QUERIER, name, "", OptionalLong.empty()))
                .toList();
    }

    private static List<LiveStoreMember> respondingLiveStores(
            List<LiveStoreMember> members, Config config, InternalToken token) {
        if (members.isEmpty()) {
            return members;
        }
        try (GrpcChannels channels =
                GrpcChannels.of(
                        "live_store_client.grpc_client_config",
                        config.liveStoreClient().grpcClientConfig(),
                        token)) {
            return responding(
                    members,
                    member ->
                            channels.client(
                                    Endpoint.parse(member.address()), HealthFutureStub.class));
        } catch (IOException e) {
            LOG.debug("cannot probe live-stores: {}", e.getMessage());
            return List.of();
        }
    }

    private static OptionalLong lagRecords(
            SpanLogStatus status, LiveStoreMember member, String group) {
        return status.partitions().stream()
                .filter(partition ->
                        status.problem().isEmpty() && partition.owners().contains(member))
                .flatMapToLong(partition ->
                        partition.groups().stream()
                                .filter(progress -> progress.group().equals(group))
                                .flatMapToLong(progress -> partition.lag(progress).stream()))
                .reduce(Long::sum);
    }

    /**
     * Creates the probe of a replica, which finds responding members and those whose heartbeats
     * have stopped.
     */
    public static UnreportedInstances ofReplicas(
            Supplier<MembershipSnapshot> membership, PeerClient client) {
        return known -> {
            List<String> reporting = reporting(known, Target.ALL);
            List<MembershipSnapshot.Entry> silent =
                    membership.get().entries().stream()
                            .filter(entry -> !reporting.contains(entry.member().name()))
                            .toList();
            List<MembershipSnapshot.Entry> present =
                    responding(
                            silent, entry -> client.stub(entry.member(), HealthFutureStub.class));
            List<InstanceStatus> found = new ArrayList<>();
            for (MembershipSnapshot.Entry entry : silent) {
                boolean responds = present.contains(entry);
                if (responds || entry.state() == MembershipSnapshot.State.MISSING) {
                    InstanceReport identity =
                            InstanceReport.newBuilder()
                                    .setInstance(entry.member().name())
                                    .setVersion(entry.member().version())
                                    .build();
                    found.add(
                            new InstanceStatus(
                                    Target.ALL,
                                    responds ? State.PRESENT : State.LOST,
                                    identity,
                                    entry.silence().toSeconds(),
                                    OptionalLong.empty()));
                }
            }
            return found;
        };
    }

    private static List<String> reporting(List<InstanceStatus> known, Target target) {
        return known.stream()
                .filter(one -> one.target() == target && one.state() == State.REPORTING)
                .map(InstanceStatus::name)
                .toList();
    }

    private static <M> List<M> responding(List<M> members, Connector<M> connector) {
        List<ListenableFuture<M>> calls = new ArrayList<>();
        for (M member : members) {
            try {
                calls.add(
                        Futures.transform(
                                connector
                                        .connect(member)
                                        .withDeadlineAfter(DEADLINE)
                                        .check(HealthCheckRequest.getDefaultInstance()),
                                _ -> member,
                                Runnable::run));
            } catch (IOException | IllegalArgumentException e) {
                LOG.debug("cannot probe {}: {}", member, e.getMessage());
            }
        }
        return Futures.getUnchecked(Futures.successfulAsList(calls)).stream()
                .filter(Objects::nonNull)
                .toList();
    }
}
