package io.tempo.querier.remote.v08;

import io.tempo.core.cause.Outcome;
import io.tempo.core.counts.CountTable;
import io.tempo.core.index.facts.PackedColumns;
import io.tempo.core.index.facts.RouteSeries;
import io.tempo.core.index.facts.SpanFacts;
import io.tempo.core.index.facts.TraceFacts;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.jobs.RowsMessages;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.querier.facts.CallCounts;
import io.tempo.querier.facts.ErrorCounts;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.facts.StratumSizes;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Converts a result to and from its bytes in version 0.8, where all queries have one form. */
final class LegacyResults {

    private static final int OUTCOMES = Outcome.values().length;
    private static final int FIELDS = 3;
    private static final int LIST_COLUMNS = 6;

    private final PageOutput out = new PageOutput();

    private LegacyResults() {}

    static byte[] write(FactResult result) {
        LegacyResults writer = new LegacyResults();
        PageOutput out = writer.out;
        out.writeBytes(result.countTable().toBytes());
        writer.writeErrors(result.errors().toMessage());
        writer.writeCalls(result.calls().toMessage());
        RowsMessages.Strata strata = result.strata().toMessage();
        out.writeDouble(strata.getSpans());
        LegacyQueries.writeStrata(strata.getTracesList(), out);
        result.routes().write(out);
        result.fragments().write(out);
        result.spans().write(out);
        result.list().write(out);
        return out.toByteArray();
    }

    private void writeErrors(RowsMessages.Errors errors) {
        out.writeVarint(errors.getTalliesCount());
        for (RowsMessages.Errors.Entry entry : errors.getTalliesList()) {
            writeKey(entry.getKey());
            out.writeByte(entry.getLacksCallee() ? 1 : 0);
            writeTally(entry.getTally());
        }
        writeCounts(errors.getTotalsList());
        for (var weights : List.of(errors.getPassedOnList(), errors.getWithoutCalleesList())) {
            out.writeVarint(weights.size());
            for (RowsMessages.Errors.Weight weight : weights) {
                writeKey(weight.getKey());
                out.writeDouble(weight.getWeight());
            }
        }
        out.writeVarint(errors.getWithSeveralMessagesCount());
        errors.getWithSeveralMessagesList().forEach(this::writeKey);
        out.writeVarint(errors.getTraces());
        out.writeByte(errors.getIsCut() ? 1 : 0);
    }

    private void writeKey(RowsMessages.Errors.Key key) {
        out.writeText(key.getService());
        out.writeText(key.getOperation());
        out.writeText(key.getExceptionType());
        out.writeText(key.getCode());
        out.writeText(key.getPeer());
        out.writeText(key.getMessage());
    }

    private void writeCounts(List<RowsMessages.Count> byOutcome) {
        for (RowsMessages.Count count : byOutcome) {
            out.writeDouble(count.getValue());
            out.writeDouble(count.getEstimated());
        }
    }

    private void writeTally(RowsMessages.Tally tally) {
        out.writeBytes(tally.getFields().toByteArray());
        writeCounts(tally.getOutcomesList());
        for (RowsMessages.Values field : tally.getValuesList().subList(0, FIELDS)) {
            out.writeByte(field.getIsComplete() ? 1 : 0);
            out.writeVarint(field.getValuesCount());
            for (RowsMessages.Values.Value value : field.getValuesList()) {
                out.writeVarint(value.getTextsCount());
                value.getTextsList().forEach(out::writeText);
                out.writeDouble(value.getRequests());
            }
        }
        for (var steps : List.of(tally.getStepsList(), tally.getCompleteList())) {
            out.writeVarint(steps.size());
            for (RowsMessages.Tally.Step step : steps) {
                out.writeZigzag(step.getStep());
                out.writeDouble(step.getRequests());
                out.writeDouble(step.getStored());
            }
        }
        out.writeVarint(tally.getExamplesCount());
        for (RowsMessages.Tally.Example example : tally.getExamplesList()) {
            out.writeLong(example.getTraceHigh());
            out.writeLong(example.getTraceLow());
            out.writeLong(example.getSpan());
            out.writeVarint(example.getStartMillis());
            out.writeText(example.getMessage());
            out.writeInt(example.getRoot());
        }
        out.writeVarint(tally.getTraces());
        out.writeVarint(tally.getFirstEndMillis());
        out.writeVarint(tally.getLastEndMillis());
    }

    private void writeCalls(RowsMessages.Calls calls) {
        out.writeVarint(calls.getGroupsCount());
        for (RowsMessages.Calls.Group group : calls.getGroupsList()) {
            out.writeText(group.getService());
            out.writeText(group.getParentService());
            out.writeText(group.getTarget());
            out.writeVarint(group.getOutcome());
            out.writeDouble(group.getWeight());
            for (int i = 0; i < group.getBucketsCount(); i++) {
                out.writeVarint(group.getCounts(i));
                out.writeVarint(group.getBuckets(i));
            }
            out.writeVarint(0);
        }
    }

    static FactResult read(PageInput in) throws IOException {
        return new FactResult(
                CountTable.fromBytes(in.readSlice()),
                ErrorCounts.of(errors(in)),
                CallCounts.of(calls(in)),
                StratumSizes.of(
                        RowsMessages.Strata.newBuilder()
                                .setSpans(in.readDouble())
                                .addAllTraces(LegacyQueries.strata(in))
                                .build()),
                RouteSeries.read(in),
                TraceFacts.read(in),
                SpanFacts.read(in),
                PackedColumns.read(in, LIST_COLUMNS));
    }

    private static RowsMessages.Errors errors(PageInput in) throws IOException {
        RowsMessages.Errors.Builder errors = RowsMessages.Errors.newBuilder();
        for (int left = in.readCount(); left > 0; left--) {
            errors.addTalliesBuilder()
                    .setKey(key(in))
                    .setLacksCallee(in.readByte() == 1)
                    .setTally(tally(in));
        }
        errors.addAllTotals(counts(in));
        for (int left = in.readCount(); left > 0; left--) {
            errors.addPassedOnBuilder().setKey(key(in)).setWeight(in.readDouble());
        }
        for (int left = in.readCount(); left > 0; left--) {
            errors.addWithoutCalleesBuilder().setKey(key(in)).setWeight(in.readDouble());
        }
        for (int left = in.readCount(); left > 0; left--) {
            errors.addWithSeveralMessages(key(in));
        }
        return errors.setTraces(in.readVarint()).setIsCut(in.readByte() == 1).build();
    }

    private static RowsMessages.Errors.Key key(PageInput in) throws IOException {
        return RowsMessages.Errors.Key.newBuilder()
                .setService(in.readText())
                .setOperation(in.readText())
                .setExceptionType(in.readText())
                .setCode(in.readText())
                .setPeer(in.readText())
                .setMessage(in.readText())
                .build();
    }

    private static List<RowsMessages.Count> counts(PageInput in) throws IOException {
        List<RowsMessages.Count> counts = new ArrayList<>();
        while (counts.size() < OUTCOMES) {
            counts.add(
                    RowsMessages.Count.newBuilder()
                            .setValue(in.readDouble())
                            .setEstimated(in.readDouble())
                            .build());
        }
        return counts;
    }

    private static RowsMessages.Tally tally(PageInput in) throws IOException {
        RowsMessages.Tally.Builder tally =
                RowsMessages.Tally.newBuilder()
                        .setFields(TraceCause.parseFrom(in.readBytes()))
                        .addAllOutcomes(counts(in));
        while (tally.getValuesCount() < FIELDS) {
            var field = tally.addValuesBuilder().setIsComplete(in.readByte() == 1);
            for (int left = in.readCount(); left > 0; left--) {
                field.addValuesBuilder()
                        .addAllTexts(LegacyQueries.texts(in))
                        .setRequests(in.readDouble());
            }
        }
        tally.addAllSteps(steps(in)).addAllComplete(steps(in));
        for (int left = in.readCount(); left > 0; left--) {
            tally.addExamplesBuilder()
                    .setTraceHigh(in.readLong())
                    .setTraceLow(in.readLong())
                    .setSpan(in.readLong())
                    .setStartMillis(in.readVarint())
                    .setMessage(in.readText())
                    .setRoot(in.readInt());
        }
        return tally.setTraces(in.readVarint())
                .setFirstEndMillis(in.readVarint())
                .setLastEndMillis(in.readVarint())
                .build();
    }

    private static List<RowsMessages.Tally.Step> steps(PageInput in) throws IOException {
        List<RowsMessages.Tally.Step> steps = new ArrayList<>();
        for (int left = in.readCount(); left > 0; left--) {
            steps.add(
                    RowsMessages.Tally.Step.newBuilder()
                            .setStep((int) in.readZigzag())
                            .setRequests(in.readDouble())
                            .setStored(in.readDouble())
                            .build());
        }
        return steps;
    }

    private static RowsMessages.Calls calls(PageInput in) throws IOException {
        RowsMessages.Calls.Builder calls = RowsMessages.Calls.newBuilder();
        for (int left = in.readCount(); left > 0; left--) {
            var group =
                    calls.addGroupsBuilder()
                            .setService(in.readText())
                            .setParentService(in.readText())
                            .setTarget(in.readText())
                            .setOutcome(in.readVarint(Integer.MAX_VALUE))
                            .setWeight(in.readDouble());
            for (long count = in.readVarint(); count > 0; count = in.readVarint()) {
                group.addCounts(count).addBuckets(in.readVarint(Integer.MAX_VALUE));
            }
        }
        return calls.build();
    }
}
