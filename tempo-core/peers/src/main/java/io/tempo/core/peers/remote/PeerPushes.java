package io.tempo.core.peers.remote;

import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.peers.Member;
import io.tempo.core.peers.PushOutcome;
import io.tempo.core.peerspb.PushPartsRequest;
import io.tempo.core.peerspb.PushRequest;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Sends spans to one member. Thread-safe. */
final class PeerPushes {
    /** The deadline of a push, which is longer than a member waits for its log in the bucket. */
    private static final Duration DEADLINE = Duration.ofSeconds(30);

    private static final Duration RETRY = Duration.ofSeconds(1);

    private final PeerLink link;
    private final Member member;
    private final PushBatcher batches;

    PeerPushes(PeerLink link, Duration spacing) {
        this.link = link;
        this.member = link.member();
        this.batches = new PushBatcher(spacing, this::send);
    }

    CompletableFuture<PushOutcome> push(PushRequest request) {
        Optional<String> problem = link.problem();
        if (problem.isPresent()) {
            return CompletableFuture.completedFuture(
                    new PushOutcome.Refused(refusal(problem.get())));
        }
        return batches.add(request);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The callback completes the parts' futures.
    private void send(List<PushBatcher.Part> parts) {
        PushPartsRequest.Builder request =
                PushPartsRequest.newBuilder().setIncarnation(member.id().toString());
        if (link.isVerified()) {
            request.setSentAtMillis(link.clockMillis());
        }
        parts.forEach(part -> request.addParts(part.request()));
        link.watch(link.call(DEADLINE, stub -> stub.pushParts(request.build())))
                .thenAccept(reply -> {
                    link.answered(reply.getIncarnation());
                    for (int i = 0; i < parts.size(); i++) {
                        PushOutcome outcome = PushOutcomeCodec.decode(member, reply.getReplies(i));
                        parts.get(i).outcome().complete(outcome);
                    }
                })
                .exceptionally(failure -> {
                    PushOutcome outcome = failed(failure);
                    parts.forEach(part -> part.outcome().complete(outcome));
                    return null;
                });
    }

    private PushOutcome failed(Throwable failure) {
        IngestBackpressureException reason = refusal(link.failed(failure));
        if (GrpcFutures.wasNotServed(failure)) {
            return new PushOutcome.Refused(reason);
        }
        return GrpcFutures.isTimeout(failure)
                ? new PushOutcome.Stalled(reason.asUncertain())
                : new PushOutcome.Unknown(reason.asUncertain());
    }

    private IngestBackpressureException refusal(String reason) {
        return new IngestBackpressureException(member + " did not answer: " + reason, RETRY);
    }
}
