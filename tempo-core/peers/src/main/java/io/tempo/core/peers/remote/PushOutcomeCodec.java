package io.tempo.core.peers.remote;

import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.peers.Member;
import io.tempo.core.peers.PushOutcome;
import io.tempo.core.peerspb.PushReply;

import java.time.Duration;

/** Converts between a {@link PushOutcome} and its message. */
final class PushOutcomeCodec {
    private PushOutcomeCodec() {}

    static PushReply encode(PushOutcome outcome) {
        return switch (outcome) {
            case PushOutcome.Stored(PushResult result) -> stored(result);
            case PushOutcome.Refused(var reason) -> failed(reason, false);
            case PushOutcome.Stalled(var reason) -> failed(reason, true);
            case PushOutcome.Unknown(var reason) -> failed(reason, true);
        };
    }

    private static PushReply stored(PushResult result) {
        PushReply.Builder reply = PushReply.newBuilder();
        for (PushResult.Refusal refusal : result.refusals()) {
            reply.addRefusalsBuilder()
                    .setReason(refusal.reason())
                    .setSpans(refusal.spans())
                    .setMessage(refusal.message());
        }
        return reply.build();
    }

    private static PushReply failed(IngestBackpressureException reason, boolean mayBeStored) {
        PushReply.Builder reply = PushReply.newBuilder();
        reason.tenantLimit().ifPresent(limit -> reply.addRefusalsBuilder().setReason(limit));
        return reply.setFailure(
                        PushReply.Failure.newBuilder()
                                .setMessage(reason.getMessage())
                                .setRetryAfterMillis(reason.retryAfter().toMillis())
                                .setMayBeStored(mayBeStored))
                .build();
    }

    /** The outcome that a member has sent; a failure names the member. */
    static PushOutcome decode(Member member, PushReply reply) {
        if (!reply.hasFailure()) {
            return new PushOutcome.Stored(
                    new PushResult(
                            reply.getRefusalsList().stream()
                                    .map(PushOutcomeCodec::refusal)
                                    .toList()));
        }
        PushReply.Failure failure = reply.getFailure();
        String message = member + ": " + failure.getMessage();
        Duration retryAfter = Duration.ofMillis(failure.getRetryAfterMillis());
        IngestBackpressureException reason =
                reply.getRefusalsCount() == 0
                        ? new IngestBackpressureException(message, retryAfter)
                        : IngestBackpressureException.ofTenantLimit(
                                reply.getRefusals(0).getReason(), message, retryAfter);
        return PushOutcome.of(failure.getMayBeStored() ? reason.asUncertain() : reason);
    }

    private static PushResult.Refusal refusal(PushReply.Refusal refusal) {
        return new PushResult.Refusal(
                refusal.getReason(), refusal.getSpans(), refusal.getMessage());
    }
}
