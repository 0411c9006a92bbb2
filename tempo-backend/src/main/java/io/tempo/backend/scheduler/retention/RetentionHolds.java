package io.tempo.backend.scheduler.retention;

import io.tempo.backend.job.ExpiredTraces;
import io.tempo.backend.scheduler.state.BlockExpiry;
import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.backend.scheduler.state.RetentionState;
import io.tempo.backend.scheduler.state.RetentionState.Cause;
import io.tempo.backend.scheduler.state.RetentionState.Hold;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerStateStore;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.config.OverrideLimits;
import io.tempo.core.model.GoDuration;
import io.tempo.core.model.TenantId;
import io.tempo.core.traceql.engine.QuerySemanticsRevision;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Delays deletion when a tenant's policy is shortened, or when another change or the clock expires
 * much of its data at once, so that a mistake can be corrected. Holds are measured in running time,
 * which no wrong clock shortens.
 *
 * <p>Any thread may call {@link #trustedTime}; the other methods are for the maintenance thread.
 */
public final class RetentionHolds {

    private static final Logger LOG = LoggerFactory.getLogger(RetentionHolds.class);

    /** Deletion is delayed if more than this fraction of a tenant's bytes expires at once. */
    private static final double BULK_SHARE = 0.1;

    /** A longer outage is treated as a clock jump, since the two look the same. */
    private static final Duration SHORT_OUTAGE = Duration.ofMinutes(15);

    /** Identifies this kind of hold in the stored state, so the text must not change. */
    private static final String CHANGED_QUERIES =
            "trace_retention may match other traces than in version ";

    /**
     * The last version with each earlier {@linkplain QuerySemanticsRevision revision of TraceQL}.
     */
    private static final List<String> LAST_VERSIONS = List.of("0.11", "0.13");

    private final SchedulerStateStore stateStore;
    private final SchedulerContext context;
    private final ClockJumpDetector clock;

    /**
     * The monotonic time of the last recorded pass, or of acquiring the lease if there was none.
     */
    private volatile long recordedAt;

    private long countedAt;

    public RetentionHolds(SchedulerStateStore stateStore, SchedulerContext context) {
        this.stateStore = stateStore;
        this.context = context;
        this.clock = new ClockJumpDetector(context.clocks());
        this.recordedAt = context.clocks().nanos();
        this.countedAt = recordedAt;
    }

    private RetentionState state() {
        return stateStore.state().retention();
    }

    boolean isClockSteady() {
        return clock.isSteady();
    }

    /**
     * Describes a tenant's retention settings. The text is stored, and compared to detect changes.
     */
    String describe(CompactionPolicy policy) {
        return RetentionPolicyText.describe(policy, context.settings().maxBytes());
    }

    /**
     * Whether the wall clock has advanced further since the last pass than running time and a short
     * outage explain.
     */
    private boolean hasGap(Instant now) {
        Instant lastPass = state().lastPass();
        Duration explained =
                context.settings()
                        .retentionInterval()
                        .plus(SHORT_OUTAGE)
                        .plusNanos(context.clocks().nanos() - recordedAt);
        return lastPass != null && now.isAfter(lastPass.plus(explained));
    }

    /**
     * Returns the cutoff for dropping traces: only those that expired before it may be dropped. A
     * rewrite cannot be undone, so the cutoff does not advance during a hold, or before a pass that
     * may start one.
     */
    public Instant trustedTime(TenantId tenant, CompactionPolicy policy) {
        Instant now = context.clocks().now();
        if (!clock.isSteady() || hasGap(now)) {
            return Instant.EPOCH;
        }
        RetentionState state = state();
        if (!state.isUpgraded() || !describe(policy).equals(state.policy(tenant))) {
            return Instant.EPOCH;
        }
        return Stream.concat(Stream.of(now), state.holds(tenant).stream().map(Hold::trustedUntil))
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    /**
     * Adds the running time since the last call to all holds, and ends those that have run out.
     *
     * @return whether one has ended
     */
    boolean countDown() throws IOException {
        long now = context.clocks().nanos();
        Duration passed = Duration.ofNanos(now - countedAt);
        countedAt = now;
        List<Hold> before = state().holds();
        List<Hold> left = new ArrayList<>();
        for (Hold hold : before) {
            if (remaining(hold.after(passed)).isPositive()) {
                left.add(hold.after(passed));
            } else {
                LOG.info("the deletion delay of tenant {} is over", hold.tenant());
            }
        }
        store(state().withHolds(left));
        return left.size() < before.size();
    }

    public Duration remaining(Hold hold) {
        return context.settings().bulkDeleteDelay().minus(hold.elapsed());
    }

    /**
     * Starts the holds that a plan requires, and records the pass. Call it before expiring blocks.
     *
     * @param isDue whether to record the time of the pass even if nothing has changed
     */
    void begin(
            List<RetentionPlan.Tenant> tenants,
            RetentionPlan plan,
            Instant now,
            boolean clockIsSteady,
            boolean isDue)
            throws IOException {
        RetentionState before = state();
        boolean gap = clockIsSteady && hasGap(now);
        String common = describe(context.policy().apply(TenantId.SINGLE_TENANT));
        Map<String, String> policies = new HashMap<>(Map.of(RetentionState.OTHER_TENANTS, common));
        List<Hold> holds = new ArrayList<>(before.holds());
        // With a shared size limit, one tenant's policy can expire other tenants' blocks.
        Optional<String> ofAny =
                context.settings().maxBytes() == 0
                        ? Optional.empty()
                        : tenants.stream().flatMap(t -> change(t).stream()).findFirst();
        for (RetentionPlan.Tenant tenant : tenants) {
            String policy = describe(tenant.policy());
            if (!policy.equals(common)) {
                policies.put(tenant.id().value(), policy);
            }
            if (clockIsSteady && !before.isUpgraded() && before.lastPass() != null) {
                if (before.queryRevision() < QuerySemanticsRevision.OF_0_13) {
                    holdForSkippedTraces(tenant, plan, now).ifPresent(holds::add);
                }
                holdForChangedQueries(tenant, before.queryRevision()).ifPresent(holds::add);
            }
            Optional<String> change = change(tenant).or(() -> ofAny);
            boolean changed = change.isPresent();
            if (!(changed || gap) || context.settings().bulkDeleteDelay().isZero()) {
                continue;
            }
            // No policy is recorded after an upgrade, which can change what a configuration means.
            boolean first = before.policy(tenant.id()) == null;
            if (first) {
                holds.addAll(lostHolds(tenant));
            }
            Instant trusted = changed ? Instant.EPOCH : before.lastPass();
            List<BlockMeta> affected =
                    affected(tenant, plan, trusted, clockIsSteady ? now : trusted);
            double bulk = first ? 0 : BULK_SHARE * context.sizes().of(tenant.live());
            // A shorter retention expires data at once by the wall clock, which may be behind.
            boolean isShortened = isShortened(tenant.id(), policy);
            if (isShortened
                    || context.sizes().of(affected) > bulk
                    || plan.isIncomplete(tenant.id())) {
                Cause cause = changed ? Cause.POLICY : Cause.CLOCK;
                String detail =
                        change.orElseGet(() ->
                                "the clock shows %s, and retention last ran at %s"
                                        .formatted(seconds(now), seconds(trusted)));
                // No pass is recorded after a clock jump, so each one sees the same change again.
                if (!clockIsSteady && isLatestHold(tenant.id(), detail)) {
                    continue;
                }
                holds.add(
                        new Hold(
                                UUID.randomUUID(),
                                tenant.id(),
                                cause,
                                detail,
                                trusted,
                                Duration.ZERO,
                                isShortened ? before.policy(tenant.id()) : null));
                warn(tenant, affected, detail);
            }
        }
        RetentionState after = before.withHolds(holds);
        Set<TenantId> ids =
                tenants.stream().map(RetentionPlan.Tenant::id).collect(Collectors.toSet());
        // Do not record a pass after a clock jump: the next normal pass must still see the change.
        boolean recorded =
                clockIsSteady
                        && (isDue
                                || gap
                                || !before.isUpgraded()
                                || !ids.equals(before.tenants())
                                || !policies.equals(before.policies()));
        store(recorded ? after.withPass(now, policies, ids) : after);
        if (recorded) {
            recordedAt = context.clocks().nanos();
        }
    }

    /** Neither a new tenant's own policy nor the revert of a shortening counts as one. */
    private boolean isShortened(TenantId tenant, String policy) {
        String previous = state().policy(tenant);
        return previous != null
                && !state().isNew(tenant)
                && state().holds(tenant).stream().noneMatch(h -> policy.equals(h.shortenedFrom()))
                && RetentionPolicyText.shortens(previous, policy);
    }

    private boolean isLatestHold(TenantId tenant, String detail) {
        List<Hold> holds = state().holds(tenant);
        return !holds.isEmpty() && holds.getLast().detail().equals(detail);
    }

    /**
     * Delays the deletion of traces that earlier releases skipped, however few, since they expire
     * without a configuration change. Up to 0.9, a changed rule skipped blocks that were already
     * rewritten. Up to 0.10, all rules skipped vParquet3 blocks.
     */
    private Optional<Hold> holdForSkippedTraces(
            RetentionPlan.Tenant tenant, RetentionPlan plan, Instant now) {
        RetentionPolicy policy = tenant.policy().retention();
        if (tenant.policy().disabled() || policy.traces().isEmpty()) {
            return Optional.empty();
        }
        int blocks = 0;
        for (BlockMeta block : tenant.live()) {
            ExpiredTraces expired = policy.of(block, state().since()).expired(now);
            boolean isVParquet3 = block.version() == BlockVersion.VPARQUET3;
            if ((isVParquet3 || block.compactionLevel() > 0)
                    && expired != null
                    && !expired.areCoveredBy(block.retentionApplied())) {
                blocks++;
            }
        }
        if (blocks == 0 && !plan.isIncomplete(tenant.id())) {
            return Optional.empty();
        }
        Duration delay = context.settings().bulkDeleteDelay();
        String detail =
                "version 0.9 (0.10 in vParquet3) may have skipped traces that trace_retention"
                        + " expires";
        LOG.warn(
                "{} in {} blocks of tenant {}. The current rules are applied to these blocks after"
                        + " {} of running time (backend_worker.compaction.bulk_delete_delay)",
                detail,
                blocks,
                tenant.id(),
                GoDuration.format(delay));
        return holdAfterUpgrade(tenant, detail);
    }

    /**
     * Delays deletion if a rule's query may match other traces than at an earlier revision. Both
     * more and fewer matches can expire traces, and metadata cannot tell how many, so any such rule
     * starts a hold.
     */
    private Optional<Hold> holdForChangedQueries(RetentionPlan.Tenant tenant, int revision) {
        List<Integer> rules = changedRules(tenant, revision);
        if (rules.isEmpty()) {
            return Optional.empty();
        }
        String detail = CHANGED_QUERIES + LAST_VERSIONS.get(revision);
        LOG.warn(
                "{}: check the rules at positions {} of tenant {}; docs/upgrading.md lists the"
                        + " changes to TraceQL. The rules are applied after {} of running time"
                        + " (backend_worker.compaction.bulk_delete_delay)",
                detail,
                rules,
                tenant.id(),
                GoDuration.format(context.settings().bulkDeleteDelay()));
        return holdAfterUpgrade(tenant, detail);
    }

    /**
     * Returns the 1-based positions of the affected rules. Their queries may contain personal data,
     * so they are not logged.
     */
    private static List<Integer> changedRules(RetentionPlan.Tenant tenant, int revision) {
        List<OverrideLimits.TraceRetention> rules = tenant.policy().retention().traces();
        return IntStream.rangeClosed(1, rules.size())
                .filter(position ->
                        ExpiredTraces.hasChangedSince(revision, rules.get(position - 1).query()))
                .boxed()
                .toList();
    }

    private Optional<Hold> holdAfterUpgrade(RetentionPlan.Tenant tenant, String detail) {
        return Optional.of(
                        new Hold(
                                UUID.randomUUID(),
                                tenant.id(),
                                Cause.POLICY,
                                detail,
                                Instant.EPOCH,
                                Duration.ZERO))
                .filter(_ -> context.settings().bulkDeleteDelay().isPositive());
    }

    /** Describes how a tenant's policy differs from that of the last pass; empty if it does not. */
    private Optional<String> change(RetentionPlan.Tenant tenant) {
        String last = state().policy(tenant.id());
        String policy = describe(tenant.policy());
        return policy.equals(last)
                ? Optional.empty()
                : Optional.of(
                        "the policy of tenant %s changed from [%s] to [%s]"
                                .formatted(
                                        tenant.id(),
                                        last == null ? "none recorded" : last,
                                        policy));
    }

    /**
     * Recreates the holds that expired blocks refer to, after the scheduler's state was deleted.
     */
    private List<Hold> lostHolds(RetentionPlan.Tenant tenant) {
        return tenant.expired().stream()
                .map(block -> block.expiry().hold())
                .filter(id -> id != null && !state().isHeld(id))
                .distinct()
                .map(id ->
                        new Hold(
                                id,
                                tenant.id(),
                                Cause.POLICY,
                                "the record of an earlier delay was lost",
                                Instant.EPOCH,
                                Duration.ZERO))
                .toList();
    }

    private static Instant seconds(Instant time) {
        return time.truncatedTo(ChronoUnit.SECONDS);
    }

    /** The live blocks that expire, or that have traces which expired between two times. */
    private List<BlockMeta> affected(
            RetentionPlan.Tenant tenant, RetentionPlan plan, Instant from, Instant to) {
        if (tenant.policy().disabled()) {
            return List.of();
        }
        List<BlockMeta> affected = new ArrayList<>();
        for (BlockMeta block : tenant.live()) {
            BlockExpiry lifetime = tenant.policy().retention().of(block, state().since());
            if (!plan.keeps(block) || lifetime.lastExpiry(to).filter(from::isBefore).isPresent()) {
                affected.add(block);
            }
        }
        return List.copyOf(affected);
    }

    /** The live blocks that a hold keeps {@code trace_retention} from rewriting. */
    List<BlockMeta> unrewritten(RetentionPlan.Tenant tenant, RetentionPlan plan, Hold hold) {
        Instant now = context.clocks().now();
        RetentionPolicy policy = tenant.policy().retention();
        List<BlockMeta> blocks = new ArrayList<>();
        for (BlockMeta block : affected(tenant, plan, hold.trustedUntil(), now)) {
            ExpiredTraces expired = policy.of(block, state().since()).expired(now);
            if (plan.keeps(block) && !expired.areCoveredBy(block.retentionApplied())) {
                blocks.add(block);
            }
        }
        return blocks;
    }

    private void warn(RetentionPlan.Tenant tenant, List<BlockMeta> affected, String detail) {
        if (!affected.isEmpty()) {
            LOG.warn(
                    "retention expires data in {} of {} blocks of tenant {} ({} bytes) at once: {}."
                        + " Nothing of it is deleted for {} of running time"
                        + " (backend_worker.compaction.bulk_delete_delay). If this is a mistake,"
                        + " correct the configuration or the clock, and the blocks are restored",
                    affected.size(),
                    tenant.live().size(),
                    tenant.id(),
                    "%,d".formatted(context.sizes().of(affected)),
                    detail,
                    GoDuration.format(context.settings().bulkDeleteDelay()));
        } else if (!tenant.live().isEmpty()) {
            LOG.info(
                    "deletions of tenant {} are delayed for {} of running time"
                            + " (backend_worker.compaction.bulk_delete_delay): {}",
                    tenant.id(),
                    GoDuration.format(context.settings().bulkDeleteDelay()),
                    detail);
        }
    }

    /** The id of the hold for blocks of a tenant that expire now; null if there is none. */
    UUID current(TenantId tenant) {
        List<Hold> holds = state().holds(tenant);
        return holds.isEmpty() ? null : holds.getLast().id();
    }

    /**
     * Ends a tenant's holds if they protect nothing, as after a mistake was corrected. The hold of
     * a shortening stays until that is reverted, since more data may expire while it lasts.
     */
    void endIfUnused(RetentionPlan.Tenant tenant, RetentionPlan plan) throws IOException {
        if (current(tenant.id()) != null
                && !awaitsReview(tenant)
                && tenant.blocks().stream().allMatch(plan::keeps)
                && affected(tenant, plan, Instant.EPOCH, context.clocks().now()).isEmpty()
                && !plan.isIncomplete(tenant.id())) {
            List<Hold> others = new ArrayList<>(state().holds());
            others.removeIf(
                    hold -> hold.tenant().equals(tenant.id()) && !isStillShortened(tenant, hold));
            store(state().withHolds(others));
        }
    }

    private boolean isStillShortened(RetentionPlan.Tenant tenant, Hold hold) {
        return hold.shortenedFrom() != null
                && RetentionPolicyText.shortens(hold.shortenedFrom(), describe(tenant.policy()));
    }

    /**
     * Whether the hold for changed queries must stay, to protect traces that expire before it ends.
     */
    private boolean awaitsReview(RetentionPlan.Tenant tenant) {
        return state().holds(tenant.id()).stream()
                .map(Hold::detail)
                .filter(detail -> detail.startsWith(CHANGED_QUERIES))
                .map(detail -> LAST_VERSIONS.indexOf(detail.substring(CHANGED_QUERIES.length())))
                .anyMatch(revision -> !changedRules(tenant, revision).isEmpty());
    }

    private void store(RetentionState retention) throws IOException {
        if (!retention.equals(state())) {
            stateStore.change(state -> state.with(retention));
        }
    }
}
