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

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;

/**
 * Splits a request by trace id and hands each part to the member that owns its traces, chosen by
 * {@link RendezvousHash} hashing. If the owner certainly has not stored a part, the next member in
 * the order of each trace gets it. If the owner is stalled and this instance is not, this one
 * stores the part. If the outcome is unknown, the request fails and the client retries. Parts are
 * never merged, so a retry has the same parts, which their owners recognise. A member that stores
 * another's part marks it as a possible duplicate.
 *
 * <p>Routing only serves locality: queries and compaction join the fragments of a trace wherever
 * they are. Cost: one hash per member for each run of spans of a trace, one copy of the spans, and
 * a second scan by the owner. Thread-safe.
 */
public final class TraceRouter implements SpanSink {
    private static final Duration RETRY = Duration.ofSeconds(1);

    private final PeerLifecycle peer;
    private final PeerCalls calls;
    private final Executor localParts;
    private final Counter forwarded;

    /**
     * Creates the router of one replica.
     *
     * @param localParts runs the blocking pushes to this instance, beside the calls to others
     */
    public TraceRouter(
            PeerLifecycle peer, PeerCalls calls, Executor localParts, MeterRegistry metrics) {
        this.localParts = localParts;
        this.peer = peer;
        this.calls = calls;
        this.forwarded = metrics.counter("tempo_peers_forwarded_spans_total");
    }

    @Override
    public PushResult push(TenantId tenant, SpanBatch batch) throws IngestBackpressureException {
        return new Request(tenant, batch).deliver();
    }

    /**
     * Some spans of a request, on their way to one member.
     *
     * @param number the number that marks these spans in {@link Request#partOfSpan}
     * @param tried the members that have had these spans, including this one
     */
    private record Part(int number, int spans, int member, BitSet tried) {}

    private record Finished(Part part, CompletableFuture<PushOutcome> outcome) {}

    /**
     * One request that is being routed to the owners of its traces. Other threads change only
     * {@link #finished}.
     */
    private final class Request {
        private final TenantId tenant;
        private final SpanBatch batch;
        private final List<Member> members = peer.membership().active();
        private final int self = peer.self().map(members::indexOf).orElse(-1);
        private final long[] keys = members.stream().mapToLong(RendezvousHash::key).toArray();
        private final int[] partOfSpan;
        private final BlockingQueue<Finished> finished = new LinkedBlockingQueue<>();
        private final Map<String, PushResult.Refusal> refusals = new LinkedHashMap<>();
        private int partNumbers = 1;
        private int running;
        private boolean mayBeStored;
        private IngestBackpressureException failure;

        Request(TenantId tenant, SpanBatch batch) {
            this.tenant = tenant;
            this.batch = batch;
            this.partOfSpan = new int[batch.spanCount()];
        }

        PushResult deliver() throws IngestBackpressureException {
            if (members.isEmpty()) {
                throw new IngestBackpressureException("the instance is starting", RETRY);
            }
            split(0, new BitSet());
            while (running > 0) {
                Finished next = takeFinished();
                running--;
                handle(next.part, next.outcome.join());
            }
            if (failure != null) {
                throw mayBeStored ? failure.asUncertain() : failure;
            }
            return new PushResult(List.copyOf(refusals.values()));
        }

        private Finished takeFinished() throws IngestBackpressureException {
            try {
                return finished.take();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IngestBackpressureException("interrupted", RETRY).asUncertain();
            }
        }

        /** Divides the spans of a part among the members that have not had them, and sends them. */
        private void split(int number, BitSet tried) {
            int first = partNumbers;
            partNumbers += members.size();
            int[] spans = new int[members.size()];
            long lastTrace = 0;
            int owner = -1;
            for (int s = 0; s < partOfSpan.length; s++) {
                if (partOfSpan[s] == number) {
                    long trace = RendezvousHash.trace(batch, s);
                    if (owner < 0 || trace != lastTrace) {
                        owner = RendezvousHash.owner(trace, keys, tried);
                        lastTrace = trace;
                    }
                    partOfSpan[s] = first + owner;
                    spans[owner]++;
                }
            }
            for (int m = 0; m < spans.length; m++) {
                if (spans[m] > 0) {
                    BitSet triedNow = (BitSet) tried.clone();
                    triedNow.set(m);
                    send(new Part(first + m, spans[m], m, triedNow));
                }
            }
        }

        private void send(Part part) {
            ByteBuffer spans = encode(part);
            if (part.member != self) {
                watch(part, calls.push(members.get(part.member), tenant, spans));
            } else if (part.spans == batch.spanCount()) {
                watch(part, CompletableFuture.completedFuture(peer.accept(tenant, batch)));
            } else {
                watch(part, CompletableFuture.supplyAsync(() -> storeHere(spans), localParts));
            }
        }

        private ByteBuffer encode(Part part) {
            if (part.spans == batch.spanCount()) {
                return ByteBuffer.wrap(batch.body(), batch.requestOffset(), batch.wireBytes());
            }
            IntStream all = IntStream.range(0, batch.spanCount());
            return ByteBuffer.wrap(
                    batch.encode(all.filter(s -> partOfSpan[s] == part.number).toArray()));
        }

        private PushOutcome storeHere(ByteBuffer spans) {
            try {
                return peer.accept(
                        tenant,
                        OtlpScanner.scan(
                                spans.array(),
                                spans.arrayOffset() + spans.position(),
                                spans.remaining()));
            } catch (OtlpException e) {
                throw new IllegalStateException(
                        "splitting a valid request between replicas produced invalid OTLP", e);
            }
        }

        @SuppressWarnings("FutureReturnValueIgnored") // The request's thread joins the outcome.
        private void watch(Part part, CompletableFuture<PushOutcome> outcome) {
            running++;
            outcome.whenComplete((_, _) -> finished.add(new Finished(part, outcome)));
        }

        private void handle(Part part, PushOutcome outcome) {
            mayBeStored |= !(outcome instanceof PushOutcome.Refused);
            switch (outcome) {
                case PushOutcome.Stored(PushResult result) -> stored(part, result);
                case PushOutcome.Refused(var reason) -> {
                    // A retry returns to the owner, which would store the spans a second time. So a
                    // limit that clears within seconds is no reason to go elsewhere.
                    if (failure == null
                            && reason.tenantLimit().isEmpty()
                            && part.tried.cardinality() < members.size()) {
                        split(part.number, part.tried);
                    } else {
                        fail(reason);
                    }
                }
                case PushOutcome.Stalled(var reason) -> {
                    if (failure == null && self >= 0 && !part.tried.get(self)) {
                        standIn(part, reason);
                    } else {
                        fail(reason);
                    }
                }
                case PushOutcome.Unknown(var reason) -> fail(reason);
            }
        }

        private void standIn(Part stalled, IngestBackpressureException reason) {
            ByteBuffer spans = encode(stalled);
            BitSet all = new BitSet();
            all.set(0, members.size());
            watch(
                    new Part(stalled.number, stalled.spans, self, all),
                    CompletableFuture.supplyAsync(
                            () ->
                                    peer.canStandIn()
                                            ? storeHere(spans)
                                            : new PushOutcome.Stalled(reason),
                            localParts));
        }

        private void stored(Part part, PushResult result) {
            for (PushResult.Refusal r : result.withoutIndexes().refusals()) {
                refusals.merge(r.reason(), r, Request::sum);
            }
            forwarded.increment(part.member == self ? 0 : part.spans);
        }

        private void fail(IngestBackpressureException reason) {
            failure = failure == null ? reason : failure;
        }

        private static PushResult.Refusal sum(PushResult.Refusal a, PushResult.Refusal b) {
            return new PushResult.Refusal(a.reason(), a.spans() + b.spans(), a.message());
        }
    }
}
