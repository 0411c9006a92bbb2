package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.Simulation.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.hash.Hashing;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.JobKind;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.config.OverrideLimits.TraceRetention;
import io.tempo.core.json.Json;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/** A change of {@code trace_retention} also applies to blocks that were rewritten before it. */
class ChangedRulesTest {
    private static final String LARGE_SUM = "{ } | sum(span.price) > 100";

    private final Simulation world = new Simulation();
    private Simulation.Server server = world.new Server("a");

    @BeforeEach
    void start() {
        server.turn();
    }

    @Test
    void anAddedRuleAppliesToRewrittenBlocks() throws IOException {
        world.block(1, 11, 21);
        use(rule(1, 24));
        pass(72);
        assertThat(world.spans()).containsExactly(11L, 21L);

        use(rule(1, 24), rule(11, 24));
        assertThat(world.spans()).as("during the deletion delay").containsExactly(11L, 21L);
        assertThat(heldBlocks()).isOne();
        restart();
        pass(25);

        assertThat(world.spans()).containsExactly(21L);
        assertThat(heldBlocks()).isZero();
    }

    @Test
    void aRuleThatIsTakenBackLeavesNoPendingDeletion() throws IOException {
        world.block(1, 11, 21);
        use(rule(1, 24));
        pass(72);
        use(rule(1, 24), rule(11, 24));

        use(rule(1, 24));

        assertThat(heldBlocks()).isZero();
    }

    private double heldBlocks() {
        return server.metrics
                .get("tempodb_retention_held_blocks")
                .tag("cause", "policy")
                .gauge()
                .value();
    }

    @Test
    void aFirstRuleAppliesToBlocksThatWereMergedLate() throws IOException {
        world.block(1, 11);
        world.block(21);
        pass(72);
        assertThat(world.live()).hasSize(1);

        use(rule(1, 24));
        pass(25);

        assertThat(world.spans()).containsExactly(11L, 21L);
    }

    @Test
    void anEditedRuleAppliesToBlocksInWhichNothingWasFound() throws IOException {
        world.block(11, 21);
        use(rule(1, 24));
        pass(72);

        use(rule(11, 24));
        pass(25);

        assertThat(world.spans()).containsExactly(21L);
    }

    @Test
    void aShorterRetentionAppliesToRewrittenBlocks() throws IOException {
        world.block(1, 11, 21);
        use(rule(1, 24), rule(11, 1000));
        pass(72);

        use(rule(1, 24), rule(11, 12));
        pass(25);

        assertThat(world.spans()).containsExactly(21L);
    }

    @Test
    void removingARuleThatKeptTracesLetsThemExpire() throws IOException {
        TraceRetention both = new TraceRetention("{ span:id =~ `0*(1|b)` }", Duration.ofDays(1));
        world.block(1, 11, 21);
        use(rule(11, 1000), both);
        pass(72);
        assertThat(world.spans()).containsExactly(11L, 21L);

        use(both);
        pass(25);

        assertThat(world.spans()).containsExactly(21L);
    }

    @Test
    void aRewrittenBlockIsNotExaminedAgainUnderTheSameRules() throws IOException {
        world.block(1, 11, 21, 31);
        use(rule(1, 24), rule(21, 48));
        pass(72);
        RedactionSelector trace =
                new RedactionSelector(List.of(new TraceId(0, 4)), null, null, null);
        server.scheduler.redactions().submit(TENANT, trace, false, "test");
        for (int step = 0; step < 4; step++) {
            pass(1);
        }
        assertThat(world.spans()).containsExactly(11L);

        use(rule(1, 12), rule(21, 1000));
        restart();

        assertThat(pass(1) + pass(25)).isZero();
    }

    @Test
    void tracesThatAnEarlierVersionSkippedExpireAfterTheDeletionDelay() throws IOException {
        // Far less than the share of bytes from which a changed policy is delayed.
        for (int i = 0; i < 12; i++) {
            world.block(world.clock.instant().minus(Duration.ofHours(i)), 11);
        }
        use(rule(1, 24));
        rewrittenByVersion09(world.block(world.clock.instant().minus(Duration.ofDays(3)), 1, 21));
        upgrade();

        pass(1);
        restart();
        pass(22);
        assertThat(world.spans()).contains(1L);
        String status = server.scheduler.status();

        pass(3);
        assertThat(world.spans()).doesNotContain(1L).contains(21L);
        assertThat(status).contains("version 0.9");
    }

    @Test
    void tracesInVParquet3BlocksExpireAfterTheDeletionDelayOfAnUpgrade() throws IOException {
        use(rule(1, 24));
        pass(25);
        BlockMeta block = world.block(world.clock.instant().minus(Duration.ofDays(3)), 1, 21);
        ObjectNode meta = BlockMetaJson.toJsonNode(block).put("format", "vParquet3");
        world.store().publish(BlockMetaJson.fromJsonNode(meta, BlockStore.META));

        upgrade("lastPass", "policies", "holds", "checkedRules");
        server.poller.poll();
        server.turn();
        assertThat(server.scheduler.next("a")).isEmpty();
        assertThat(server.scheduler.status()).contains("vParquet3");
        restart();
        assertThat(pass(23)).isZero();

        world.pass(Duration.ofHours(1));
        server.poller.poll();
        server.turn();
        BlockJob job = server.scheduler.next("a").orElseThrow();
        assertThat(job.kind()).isEqualTo(JobKind.RETENTION);
        assertThat(job.inputs()).extracting(BlockMeta::blockId).containsExactly(block.blockId());
    }

    @Test
    void anUpgradeDelaysNothingIfNoTraceCanHaveBeenSkipped() throws IOException {
        rewrittenByVersion09(world.block(1, 21));
        use(rule(1, 6));
        upgrade();

        pass(1);
        pass(5);

        assertThat(world.spans()).containsExactly(21L);
    }

    @Test
    void aRuleThatNowMatchesMoreIsHeldAfterAnUpgrade() throws IOException {
        use(new TraceRetention(LARGE_SUM, Duration.ofHours(6)));
        pass(25);
        // Nothing has expired yet when the hold begins.
        blockWithPrices();
        upgradeFrom011();

        pass(1);
        assertThat(server.scheduler.status()).contains("version 0.11");
        restart();
        pass(22);
        assertThat(heldBlocks()).isOne();
        assertThat(world.spans()).containsExactly(1L, 2L, 11L);

        pass(3);
        assertThat(world.spans()).containsExactly(11L);
        restart();
        pass(1);
        assertThat(server.scheduler.status()).doesNotContain("version 0.11");
    }

    @Test
    void aRuleThatNowKeepsLessIsHeldAndCanBeCorrected() throws IOException {
        TraceRetention others = new TraceRetention("{ }", Duration.ofHours(6));
        use(new TraceRetention("{ } | sum(span.price) < 50", Duration.ofDays(30)), others);
        pass(25);
        blockWithPrices();
        upgradeFrom011();
        pass(1);
        pass(20);

        use(new TraceRetention("{ span.price < 50 }", Duration.ofDays(30)), others);
        pass(48);

        assertThat(world.spans()).containsExactly(1L, 2L, 11L);
    }

    @Test
    void aChangedQueryAppliesToBlocksThatVersion011HasRewritten() throws IOException {
        use(new TraceRetention(LARGE_SUM, Duration.ofHours(6)));
        pass(25);
        ObjectNode meta = BlockMetaJson.toJsonNode(blockWithPrices());
        long hash =
                Hashing.sha256()
                        .newHasher()
                        .putInt(LARGE_SUM.length())
                        .putString(LARGE_SUM, UTF_8)
                        .hash()
                        .asLong();
        meta.put("retentionApplied", "%016x:10".formatted(hash));
        world.store().publish(BlockMetaJson.fromJsonNode(meta, BlockStore.META));
        upgradeFrom011();

        pass(1);
        pass(25);

        assertThat(world.spans()).containsExactly(11L);
    }

    @Test
    void aRuleWithAnAlternativeThatMayBeMissingIsHeldAfterAnUpgradeFrom013() throws IOException {
        use(new TraceRetention("{ span.vip || span.price > 50 }", Duration.ofHours(6)));
        pass(25);
        blockWithPrices();
        pass(0); // records the tenant's own policy
        upgradeFrom013();

        pass(1);
        assertThat(server.scheduler.status()).contains("version 0.13");
        restart();
        pass(22);
        assertThat(world.spans()).containsExactly(1L, 2L, 11L);

        pass(3);
        assertThat(world.spans()).containsExactly(11L);
    }

    @Test
    void anUpgradeFrom013DelaysNoRuleThatChangedEarlier() throws IOException {
        use(new TraceRetention(LARGE_SUM, Duration.ofHours(6)));
        pass(25);
        blockWithPrices();
        pass(0);
        upgradeFrom013();

        pass(1);
        pass(6);

        assertThat(world.spans()).containsExactly(11L);
    }

    @Test
    void anUpgradeDelaysNoOtherRules() throws IOException {
        use(new TraceRetention("{ span.price > 50 } | max(duration) >= 0", Duration.ofHours(6)));
        pass(25);
        blockWithPrices();
        pass(0); // records the tenant's own policy
        upgradeFrom011();

        pass(1);
        pass(6);

        assertThat(world.spans()).containsExactly(11L);
    }

    @Test
    void theHoldOfAnUpgradeDelaysNoRedaction() throws IOException {
        use(new TraceRetention(LARGE_SUM, Duration.ofHours(1)));
        pass(25);
        blockWithPrices();
        upgradeFrom011();
        pass(1);

        RedactionSelector trace =
                new RedactionSelector(List.of(), "{ span.price = 20 }", null, null);
        server.scheduler.redactions().submit(TENANT, trace, false, "test");
        for (int step = 0; step < 4; step++) {
            pass(1);
        }

        assertThat(world.spans()).containsExactly(1L, 2L);
    }

    /** For version 0.11, the prices of the first trace added up to 10. */
    private BlockMeta blockWithPrices() throws IOException {
        long now = world.clock.millis() * 1_000_000;
        TestSpans spans = new TestSpans();
        spans.begin(1, 1, 0).time(now, 0).attribute("price", 10L).end();
        spans.begin(1, 2, 1).time(now, 0).attribute("price", 99.5).end();
        spans.begin(2, 11, 0).time(now, 0).attribute("price", 20L).end();
        return world.write(TENANT, new UUID(1, 1), spans.columns());
    }

    private void upgradeFrom013() throws IOException {
        upgrade("lastPass", "policies", "holds", "checkedQueries");
    }

    private void upgradeFrom011() throws IOException {
        upgrade("lastPass", "policies", "holds", "checkedRules", "checkedVersions");
    }

    /** Moves a block to an id that says, as those of 0.9 did, that nothing in it has expired. */
    private void rewrittenByVersion09(BlockMeta block) throws IOException {
        UUID id = new UUID(0x8000, Long.MIN_VALUE | world.clock.millis());
        for (var object : world.takeAway(block.blockId()).entrySet()) {
            String key = object.getKey().replace(block.blockId().toString(), id.toString());
            world.objects.put(key, object.getValue());
        }
        ObjectNode meta = BlockMetaJson.toJsonNode(block);
        meta.put("blockID", id.toString()).put("compactionLevel", 1);
        world.store().publish(BlockMetaJson.fromJsonNode(meta, BlockStore.META));
    }

    /** Restarts with only those fields of the state that 0.9 wrote. */
    private void upgrade() throws IOException {
        upgrade("lastPass", "policies", "holds");
    }

    private void upgrade(String... fields) throws IOException {
        server.scheduler.close();
        var state = Json.MAPPER.readTree(world.objects.get(BackendScheduler.STATE));
        ((ObjectNode) state.findValue("retention")).retain(fields);
        world.objects.put(BackendScheduler.STATE, Json.MAPPER.writeValueAsBytes(state));
        server = world.new Server("a");
    }

    private void restart() {
        server.scheduler.close();
        server = world.new Server("a");
        server.turn();
    }

    private static TraceRetention rule(long span, int hours) {
        return new TraceRetention("{ span:id = `%016x` }".formatted(span), Duration.ofHours(hours));
    }

    private void use(TraceRetention... rules) throws IOException {
        RetentionPolicy policy =
                new RetentionPolicy(Duration.ZERO, "key", List.of(rules), 0, false);
        world.policies.put(TENANT, Simulation.keep(policy));
        pass(1);
    }

    /** Advances the time, and returns the number of jobs that were due. */
    private int pass(int hours) throws IOException {
        world.pass(Duration.ofHours(hours));
        server.poller.poll();
        server.turn();
        return server.workAll();
    }
}
