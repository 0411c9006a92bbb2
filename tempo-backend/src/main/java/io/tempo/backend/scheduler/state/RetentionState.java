package io.tempo.backend.scheduler.state;

import io.tempo.backend.scheduler.retention.RetentionHolds;
import io.tempo.core.model.TenantId;
import io.tempo.core.traceql.engine.QuerySemanticsRevision;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/**
 * The stored state of retention. Immutable.
 *
 * @param since the default retention applies only to blocks that end later; null before the first
 *     pass
 * @param lastPass wall-clock time of the last recorded pass; null before the first
 * @param policies {@linkplain RetentionHolds#describe descriptions} of the policies of that pass,
 *     by tenant; {@link #OTHER_TENANTS} stands for tenants without an entry
 * @param tenants those of the store in that pass; null if it did not record them, as up to 0.13
 * @param holds oldest first
 * @param queryRevision the {@linkplain QuerySemanticsRevision revision of TraceQL} in that pass; 0
 *     before the first, and up to version 0.11
 */
public record RetentionState(
        Instant since,
        Instant lastPass,
        Map<String, String> policies,
        Set<TenantId> tenants,
        List<Hold> holds,
        int queryRevision) {

    public static final String OTHER_TENANTS = "";
    static final RetentionState NONE = new RetentionState(null, null, Map.of(), null, List.of(), 0);

    /** The change that made many blocks expire at once. */
    public enum Cause {
        POLICY,
        CLOCK;

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * A hold, which delays the deletion of a tenant's expired blocks.
     *
     * @param detail describes the change for operators
     * @param trustedUntil only traces that had expired by then are dropped from blocks meanwhile
     * @param elapsed running time of schedulers since the hold began
     * @param shortenedFrom the {@linkplain RetentionHolds#describe description} of the policy
     *     before it was shortened; null for a hold with another cause
     */
    public record Hold(
            UUID id,
            TenantId tenant,
            Cause cause,
            String detail,
            Instant trustedUntil,
            Duration elapsed,
            String shortenedFrom) {

        /** Creates a hold whose cause is not a shortened policy. */
        public Hold(
                UUID id,
                TenantId tenant,
                Cause cause,
                String detail,
                Instant trustedUntil,
                Duration elapsed) {
            this(id, tenant, cause, detail, trustedUntil, elapsed, null);
        }

        public Hold after(Duration more) {
            return new Hold(
                    id, tenant, cause, detail, trustedUntil, elapsed.plus(more), shortenedFrom);
        }
    }

    public RetentionState {
        policies = Map.copyOf(policies);
        tenants = tenants == null ? null : Set.copyOf(tenants);
        holds = List.copyOf(holds);
    }

    /** The tenant's policy in the last pass; null before the first pass. */
    public String policy(TenantId tenant) {
        return policies.getOrDefault(tenant.value(), policies.get(OTHER_TENANTS));
    }

    /** Whether a pass has started the holds that the upgrade to this version needs. */
    public boolean isUpgraded() {
        return queryRevision >= QuerySemanticsRevision.REVISION;
    }

    /** Whether a tenant is known to have appeared since the last pass. */
    public boolean isNew(TenantId tenant) {
        return tenants != null && !tenants.contains(tenant);
    }

    public List<Hold> holds(TenantId tenant) {
        return holds.stream().filter(hold -> hold.tenant().equals(tenant)).toList();
    }

    /** Whether a hold is still in force; false for null. */
    public boolean isHeld(UUID hold) {
        return holds.stream().anyMatch(candidate -> candidate.id().equals(hold));
    }

    public RetentionState withSince(Instant time) {
        return new RetentionState(time, lastPass, policies, tenants, holds, queryRevision);
    }

    public RetentionState withPass(
            Instant time, Map<String, String> newPolicies, Set<TenantId> newTenants) {
        return new RetentionState(
                since, time, newPolicies, newTenants, holds, QuerySemanticsRevision.REVISION);
    }

    public RetentionState withHolds(List<Hold> newHolds) {
        return new RetentionState(since, lastPass, policies, tenants, newHolds, queryRevision);
    }
}
