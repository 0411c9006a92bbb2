package io.tempo.querier.api;

import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.json.Json;
import io.tempo.querier.facts.plan.FactPlan;
import io.tempo.querier.facts.plan.JoinGroups;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.plan.JoinStrategy;
import io.tempo.querier.plan.ReadPlan;
import io.tempo.querier.plan.TraceQlPlan;

import java.time.Instant;
import java.util.Locale;

/** Writes a {@link ReadPlan} as JSON, for the {@code explain} output of a query. */
final class PlanJson {

    private PlanJson() {}

    static ObjectNode of(ReadPlan plan) {
        ObjectNode node = Json.MAPPER.createObjectNode();
        if (plan instanceof TraceQlPlan spans) {
            node.put("data", "spans")
                    .put("scans", spans.scans().size())
                    .put("candidateScans", spans.candidates());
        } else if (plan instanceof FactPlan facts) {
            write(facts, node);
        }
        node.put("coverage", plan.coverage().label());
        if (plan.join() instanceof JoinStrategy.Simple join) {
            node.put("join", join.name().toLowerCase(Locale.ROOT).replace('_', ' '));
        } else if (plan.join() instanceof JoinGroups groups) {
            node.put("join", "in queriers").put("joinGroups", groups.count());
        }
        plan.coverage().warning().ifPresent(warning -> node.put("warning", warning));
        return node;
    }

    private static void write(FactPlan plan, ObjectNode node) {
        ReadWindow window = plan.window();
        node.put(
                "data",
                window.onlyErrors()
                        ? "facts of errors"
                        : window.skipsSuccesses() ? "facts of traces with errors" : "facts");
        node.put("start", Instant.ofEpochSecond(window.startSecond()).toString());
        node.put("end", Instant.ofEpochSecond(window.endSecond()).toString());
        node.put("marginSeconds", window.marginSeconds());
        node.put("sources", plan.sources().size());
        node.put("estimatedTraces", Math.round(plan.traces()));
        node.put("share", window.share());
        plan.sample()
                .ifPresent(sample ->
                        node.put("sampledSources", sample.counted().size())
                                .put("representedSources", sample.representedCount()));
    }
}
