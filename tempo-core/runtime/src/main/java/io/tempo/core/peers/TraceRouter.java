package io.tempo.core.peers;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.otlp.SpanBatchParts;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Splits a request by trace id and hands each part to the member that owns its traces, chosen by
 * rendezvous hashing (Thaler and Ravishankar, 1998). If the owner certainly has not stored a part,
 * the next member in the order of each trace gets it. If the outcome is unknown, the request fails
 * and the client retries.
 *
 * <p>Routing only serves locality: queries and compaction join the parts of a trace wherever they
 * are. Cost: one hash per member for each run of spans of a trace, one copy of the spans, and a
 * second scan by the owner. Thread-safe.
 */
public final class TraceRouter implements SpanSink {
    private static final int STORED = -1;
    private static final Duration RETRY = Duration.ofSeconds(1);

    private final Peer peer;
    private final PeerCalls calls;
    private final Counter forwarded;

    public TraceRouter(Peer peer, PeerCalls calls, MeterRegistry metrics) {
        this.peer = peer;
        this.calls = calls;
        this.forwarded =
                Counter.builder("tempo_peers_forwarded_spans_total")
                        .description("Spans that were handed to another instance")
                        .register(metrics);
    }

    @Override
    public PushResult push(TenantId tenant, SpanBatch batch) throws IngestBackpressureException {
        return new Request(tenant, batch).deliver();
    }

    /** One request on its way to the owners. */
    private final class Request {
        private final TenantId tenant;
        private final SpanBatch batch;
        private final List<Member> members = peer.roster().active();
        private final int self = peer.self().map(members::indexOf).orElse(-1);
        private final long[] keys =
                members.stream().mapToLong(member -> mix(member.name().hashCode())).toArray();
        private final boolean[] refused = new boolean[members.size()];

        /** For each span, the index of its member in this round, or {@link #STORED}. */
        private final int[] owners;

        private final Map<String, PushResult.Refusal> refusals = new LinkedHashMap<>();
        private IngestBackpressureException failure =
                new IngestBackpressureException("the instance is starting", RETRY);
        private int unstored;

        Request(TenantId tenant, SpanBatch batch) {
            this.tenant = tenant;
            this.batch = batch;
            this.owners = new int[batch.spanCount()];
            this.unstored = batch.spanCount();
        }

        PushResult deliver() throws IngestBackpressureException {
            while (unstored > 0) {
                if (failure.mayBeStored() || !hasCandidates()) {
                    throw unstored == batch.spanCount() ? failure : failure.asUncertain();
                }
                round();
            }
            return new PushResult(List.copyOf(refusals.values()));
        }

        private boolean hasCandidates() {
            for (boolean hasRefused : refused) {
                if (!hasRefused) {
                    return true;
                }
            }
            return false;
        }

        private void round() {
            int[] spans = assign();
            List<CompletableFuture<PushResult>> results = new ArrayList<>();
            for (int m = 0; m < spans.length; m++) {
                boolean remote = spans[m] > 0 && m != self;
                results.add(remote ? calls.push(members.get(m), tenant, part(m, spans[m])) : null);
            }
            // After the calls have begun, since this blocks.
            if (self >= 0 && spans[self] > 0) {
                results.set(self, storeHere(spans[self]));
            }
            for (int m = 0; m < spans.length; m++) {
                if (spans[m] > 0) {
                    await(m, spans[m], results.get(m));
                }
            }
        }

        /** Gives each unstored span an owner; returns the number of spans of each member. */
        private int[] assign() {
            int[] spans = new int[members.size()];
            long lastTrace = 0;
            int owner = -1;
            for (int s = 0; s < owners.length; s++) {
                if (owners[s] != STORED) {
                    long trace = batch.traceIdHigh(s) * 0x9e3779b97f4a7c15L + batch.traceIdLow(s);
                    if (owner < 0 || trace != lastTrace) {
                        owner = owner(trace);
                        lastTrace = trace;
                    }
                    owners[s] = owner;
                    spans[owner]++;
                }
            }
            return spans;
        }

        private int owner(long trace) {
            int best = -1;
            long bestScore = 0;
            for (int m = 0; m < keys.length; m++) {
                long score = mix(trace ^ keys[m]);
                if (!refused[m] && (best < 0 || score > bestScore)) {
                    best = m;
                    bestScore = score;
                }
            }
            return best;
        }

        private ByteBuffer part(int member, int spans) {
            return spans == batch.spanCount()
                    ? ByteBuffer.wrap(batch.body(), batch.requestOffset(), batch.wireBytes())
                    : ByteBuffer.wrap(SpanBatchParts.encode(batch, owners, member));
        }

        private CompletableFuture<PushResult> storeHere(int spans) {
            try {
                SpanBatch part =
                        spans == batch.spanCount()
                                ? batch
                                : OtlpScanner.scan(SpanBatchParts.encode(batch, owners, self));
                return CompletableFuture.completedFuture(peer.accept(tenant, part));
            } catch (IngestBackpressureException | OtlpException e) {
                return CompletableFuture.failedFuture(e);
            }
        }

        private void await(int member, int spans, CompletableFuture<PushResult> result) {
            try {
                for (PushResult.Refusal r : result.join().refusals()) {
                    // Its indexes would be those of a part, not of the request.
                    var counted = new PushResult.Refusal(r.reason(), r.spans(), r.message());
                    refusals.merge(r.reason(), counted, Request::sum);
                }
            } catch (CompletionException e) {
                if (!(e.getCause() instanceof IngestBackpressureException refusal)) {
                    throw e;
                }
                refused[member] = true;
                failure = failure.mayBeStored() ? failure : refusal;
                return;
            }
            Arrays.setAll(owners, s -> owners[s] == member ? STORED : owners[s]);
            unstored -= spans;
            forwarded.increment(member == self ? 0 : spans);
        }

        private static PushResult.Refusal sum(PushResult.Refusal a, PushResult.Refusal b) {
            return new PushResult.Refusal(a.reason(), a.spans() + b.spans(), a.message());
        }
    }

    /** The finalizer of MurmurHash3. It must not change: versions run side by side in upgrades. */
    private static long mix(long value) {
        long h = (value ^ value >>> 33) * 0xff51afd7ed558ccdL;
        h = (h ^ h >>> 33) * 0xc4ceb9fe1a85ec53L;
        return h ^ h >>> 33;
    }
}
