package io.tempo.livestore;

import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.recent.RecentView;
import io.tempo.livestore.Segment.CutReason;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * The spans of one partition of the span log, which is their write-ahead log: a live store without
 * one, and without a backend. Every part of it is of exactly one {@link Section}.
 *
 * <p>One thread pushes and begins sections; everything else may come from any thread.
 */
public final class SectionStore implements AutoCloseable {

    private static final Duration RETRY_SOON = Duration.ofSeconds(1);

    private final LiveContext context;
    private final LocalBlocks blocks;
    private final LiveTenants tenants;
    private final SegmentCompleter completer;
    private final Runnable makeRoom;
    private long sweptMillis;
    private volatile boolean closed;

    /** Held while files are deleted, whose blocks no tenant has any more. */
    private final Object deleting = new Object();

    /** Whether the last push found no room, and when; only for the thread that pushes. */
    private boolean refused;

    private long refusedNanos;

    /**
     * @param makeRoom is called where memory is full: makes some in this or another store
     */
    SectionStore(LiveContext context, LocalBlocks blocks, TaskQueue tasks, Runnable makeRoom) {
        this.context = context;
        this.blocks = blocks;
        this.makeRoom = makeRoom;
        this.tenants =
                new LiveTenants(
                        context,
                        tenant -> {
                            throw new IllegalStateException("no section was begun");
                        });
        this.completer = new SegmentCompleter(context, blocks, tasks, tenant -> {});
    }

    // ---- taking spans ----

    /** The spans that are pushed next are of this section. */
    public void begin(Section section) {
        tenants.begin(section);
        submitDue();
    }

    /**
     * Takes spans of the section that was begun last.
     *
     * @param arrivalMillis when they were written to the span log, in unix milliseconds
     * @return what was taken; the rest is of traces that are too large, and in no block either
     * @throws IngestBackpressureException if there is no room now; nothing was taken
     * @throws RuntimeException if the columns of the tenant's head take no more; nothing was taken,
     *     and the next push begins new ones
     */
    public PushResult push(TenantId tenant, SpanBatch batch, long arrivalMillis)
            throws IngestBackpressureException {
        if (batch.spanCount() == 0 || closed) {
            return PushResult.ALL_STORED;
        }
        if (refused) {
            refused = false;
            context.metrics().waitedForMemory(System.nanoTime() - refusedNanos);
        }
        sweepTraces(arrivalMillis);
        LiveTenant live;
        LiveTenant.Pushed pushed;
        do {
            live = tenants.get(tenant);
            try {
                pushed = live.push(batch, arrivalMillis);
            } catch (IngestBackpressureException e) {
                refused = true;
                refusedNanos = System.nanoTime();
                makeRoom.run();
                throw e;
            } catch (OutOfMemoryError e) {
                submitDue();
                throw new IngestBackpressureException("out of memory", RETRY_SOON);
            }
        } while (pushed == null);
        if (pushed.closedAny()) {
            completer.submitDue(live);
        }
        return pushed.result();
    }

    /**
     * Lets idle traces go by the time of what is read: a backlog of hours is read in seconds, and
     * its traces were not all live at the same time.
     */
    private void sweepTraces(long nowMillis) {
        if (nowMillis - sweptMillis >= context.settings().flushCheckPeriod().toMillis()) {
            sweptMillis = nowMillis;
            tenants.all().forEach(tenant -> tenant.sweepTraces(nowMillis));
        }
    }

    /** Whose head has the most bytes of memory; empty if there are no heads. */
    Optional<LiveTenant> withLargestHead() {
        return tenants.withLargestHead();
    }

    /** Makes a block of a tenant's oldest open segment. */
    void cutHead(LiveTenant tenant) {
        tenant.closeOldest();
        completer.submitDue(tenant);
    }

    private void submitDue() {
        tenants.all().forEach(completer::submitDue);
    }

    // ---- queries ----

    /**
     * What there is of a tenant now.
     *
     * @param stored tells the blocks in object storage whose sections are left out
     * @return empty if the store was closed: then it has nothing any more, which is not an answer
     */
    public Optional<RecentView> open(TenantId tenant, Predicate<UUID> stored) {
        RecentView view = tenants.open(tenant, stored, List.of());
        // Asked afterwards: what was there before the store was closed is all in the view.
        if (closed) {
            view.close();
            return Optional.empty();
        }
        return Optional.of(view);
    }

    // ---- letting go ----

    /**
     * Shows some sections to no new view. Their files are deleted when no view needs them, and some
     * time has passed.
     */
    public void letGo(Predicate<Section> sections) {
        Instant now = context.clock().instant();
        for (LiveTenant tenant : tenants.all()) {
            context.metrics().blocksCleared.increment(tenant.letGo(sections, now));
        }
    }

    /**
     * The first offset of the oldest section that has spans in memory or on the disk, also if it
     * was released; {@link Long#MAX_VALUE} if there is none.
     */
    public long firstOffset() {
        synchronized (deleting) {
            return tenants.all().stream().mapToLong(LiveTenant::firstOffset).min().orElse(Long.MAX_VALUE);
        }
    }

    void sweep() {
        Instant now = context.clock().instant();
        tenants.sweep(now);
        for (LiveTenant tenant : tenants.all()) {
            synchronized (deleting) {
                // No further job can ask a closed store for a block.
                blocks.reclaim(tenant, closed ? Instant.MAX : now.minus(context.settings().blockReclaimGrace()), now);
            }
        }
        submitDue();
        tenants.discardEmpty();
        tenants.all().forEach(tenant -> tenant.makeRows(now));
    }

    /** Cuts all heads and makes blocks of them. */
    void flush() {
        for (LiveTenant tenant : tenants.all()) {
            tenant.cut(CutReason.IMMEDIATE);
            tenant.cutSegments().forEach(segment -> segment.retry.hurry());
        }
        submitDue();
    }

    /** Takes no more, and lets everything go. Views that are open stay readable. */
    @Override
    public void close() {
        closed = true;
        completer.close();
        letGo(section -> true);
    }

    boolean isClosed() {
        return closed;
    }

    /** Whether it was closed, and no file of it is left. */
    boolean isGone() {
        return closed && !completer.isBusy() && tenants.ids().isEmpty();
    }
}
