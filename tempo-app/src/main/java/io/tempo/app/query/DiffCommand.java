package io.tempo.app.query;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.client.TraceLookupResponse;
import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.Table;
import io.tempo.app.terminal.Terminal;
import io.tempo.app.terminal.Times;
import io.tempo.querier.api.diff.TraceOperations;
import io.tempo.querier.api.diff.TraceOperations.NamedSpan;
import io.tempo.querier.api.diff.TraceOperations.OperationChange;

import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The command {@code tempo query diff}, which compares two traces. */
@Command(
        name = "diff",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Compares the operations of two traces. The older one is the baseline.")
final class DiffCommand extends ClientCommand {

    private static final int MAX_ROWS = 20;

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "ID",
            description = "a trace's id, or last for the newest request (default: last)")
    private String id = TraceArgumentResolver.LAST;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "OTHER",
            description =
                    "the other trace (default: the previous one with the same root operation)")
    private String otherId;

    /** One of the two traces, with its first root. */
    private record Side(String id, NamedSpan top, TraceOperations operations) {}

    @Override
    void run(TempoApiClient api, boolean json, Terminal terminal, PrintWriter out)
            throws CommandFailedException {
        try {
            TraceArgumentResolver.check(id);
            TraceArgumentResolver.check(otherId == null ? id : otherId);
        } catch (IllegalArgumentException e) {
            throw usageError(Cells.clean(e.getMessage()));
        }
        Side one = read(TraceArgumentResolver.idOf(id, api, notices), api);
        String second =
                otherId == null
                        ? before(one, api)
                        : TraceArgumentResolver.idOf(otherId, api, notices);
        Side other = read(second, api);
        boolean isOlder = one.operations().startNanos() <= other.operations().startNanos();
        Side base = isOlder ? one : other;
        Side compare = isOlder ? other : one;
        List<OperationChange> changes = base.operations().changesTo(compare.operations());
        if (json) {
            ObjectNode answer = JsonNodeFactory.instance.objectNode();
            answer.put("baseTraceId", base.id()).put("compareTraceId", compare.id());
            answer.set("changedOperations", TraceOperations.json(changes));
            printJson(answer.toString(), terminal, out);
            return;
        }
        out.println(heading("before", base, terminal));
        out.println(heading("after ", compare, terminal));
        out.println();
        print(changes, terminal, out);
    }

    private Side read(String traceId, TempoApiClient api) throws CommandFailedException {
        TraceLookupResponse trace = api.trace(new ApiRequest("api", "v2", "traces", traceId));
        notices.report(trace.caveats());
        TraceOperations operations =
                TraceOperations.withoutAttributes(
                        TraceArgumentResolver.table(traceId, trace, notices));
        int top = new TraceTree(TraceSpans.of(operations)).firstRoot();
        return new Side(traceId, operations.spans().get(top), operations);
    }

    /** The id of the newest earlier trace that begins with the same operation. */
    private String before(Side side, TempoApiClient api) throws CommandFailedException {
        NamedSpan top = side.top();
        String service = side.top().service();
        String query =
                "{ resource.service.name = %s && span:operation = %s && nestedSetLeft <= 2 }"
                        .formatted(
                                service.isEmpty() ? "nil" : TextNode.valueOf(service),
                                TextNode.valueOf(top.operation()));
        long start = side.operations().startNanos();
        return TraceArgumentResolver.newest(
                        query,
                        TimeUnit.NANOSECONDS.toSeconds(start) + 2,
                        trace -> trace.path("startTimeUnixNano").asLong() < start,
                        api,
                        notices)
                .orElseThrow(() ->
                        notices.notFound(
                                "no trace of the day before %s begins with %s: name two traces"
                                        .formatted(side.id(), Cells.clean(top.operation()))));
    }

    private static String heading(String role, Side side, Terminal terminal) {
        TraceOperations operations = side.operations();
        long errors = operations.spans().stream().filter(NamedSpan::failed).count();
        return "%s  %s  %s  %s: %s, %s, %s%s"
                .formatted(
                        role,
                        side.id(),
                        Times.clock(operations.startNanos(), terminal.zone()),
                        Cells.clean(side.top().service()),
                        Cells.clean(side.top().span().getName()),
                        Quantity.duration(operations.durationNanos()),
                        Quantity.count(operations.spans().size(), "span"),
                        errors == 0 ? "" : ", " + Quantity.count(errors, "error"));
    }

    private static void print(List<OperationChange> changes, Terminal terminal, PrintWriter out) {
        if (changes.isEmpty()) {
            out.println("both have the same operations, as often and for about as long");
            return;
        }
        Table table =
                new Table(
                        new Table.Column("CALLS", true, 0),
                        new Table.Column("TIME", true, 0),
                        new Table.Column("SERVICE", false, 12),
                        new Table.Column("OPERATION", false, 20));
        String arrow = terminal.glyph(" → ", " -> ");
        for (OperationChange change : changes.subList(0, Math.min(MAX_ROWS, changes.size()))) {
            long added = change.compareNanos() - change.baseNanos();
            table.add(
                    change.baseCalls() + arrow + change.compareCalls(),
                    (added < 0 ? "-" : "+") + Quantity.duration(Math.abs(added)),
                    change.service(),
                    change.operation());
        }
        table.print(terminal, out);
        if (changes.size() > MAX_ROWS) {
            out.println("and " + (changes.size() - MAX_ROWS) + " more, which --json lists");
        }
    }
}
