package io.tempo.querier.remote;

import com.google.protobuf.ByteString;

import io.tempo.core.index.search.Stripes;
import io.tempo.core.jobs.SelectionAnswer;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.BlockScanDecision;
import io.tempo.querier.job.IndexQuery;
import io.tempo.querier.job.IndexTask;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.JobWorkStats;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Converts the results of index jobs to and from protobuf. */
final class IndexAnswerCodec {

    private IndexAnswerCodec() {}

    /** Most blocks have the same choice as the one before, so runs of them are sent once. */
    static SelectionAnswer encode(Answer.Selection answer) {
        SelectionAnswer.Builder message =
                SelectionAnswer.newBuilder().setDayFiles(answer.dayFiles());
        SelectionAnswer.Choice last = null;
        for (BlockScanDecision choice : answer.choices()) {
            SelectionAnswer.Choice next = encode(choice);
            if (next.equals(last)) {
                int run = message.getRepeatsCount() - 1;
                message.setRepeats(run, message.getRepeats(run) + 1);
            } else {
                message.addChoices(next).addRepeats(1);
                last = next;
            }
        }
        answer.found()
                .map(found -> AnswerCodec.encode(new JobResult(found, JobWorkStats.NONE)))
                .ifPresent(message::setFound);
        return message.build();
    }

    private static SelectionAnswer.Choice encode(BlockScanDecision choice) {
        SelectionAnswer.Choice.Builder message =
                SelectionAnswer.Choice.newBuilder()
                        .setAnsweredBy(choice.answeredBy)
                        .setUsedOwnIndex(choice.usedOwnIndex);
        if (choice.isIndexed()) {
            message.setRowGroups(ByteString.copyFrom(choice.rowGroups.toByteArray()));
        }
        if (choice.isScanned()) {
            message.setScanReason(choice.scanReason)
                    .setRowGroupCount(choice.rowGroupCount)
                    .setEndNanos(choice.endNanos)
                    .setHasLostTags(choice.hasLostTags)
                    .putAllLongestNanos(choice.longestNanos);
            choice.stripes.forEach((rowGroup, stripes) ->
                    message.addStripesBuilder()
                            .setRowGroup(rowGroup)
                            .setFrom(stripes.from())
                            .setTo(stripes.to()));
        }
        return message.build();
    }

    /**
     * Decodes the result of a job.
     *
     * @throws IllegalArgumentException if it does not fit the job
     */
    static Answer.Selection decode(SelectionAnswer message, Job job) {
        long count = message.getRepeatsList().stream().mapToLong(Integer::toUnsignedLong).sum();
        if (!(job.task() instanceof IndexTask.Select task)
                || message.getRepeatsCount() != message.getChoicesCount()
                || count != blocksOf(job)) {
            throw new IllegalArgumentException(
                    "the result of an index job does not match the job's blocks");
        }
        List<BlockScanDecision> choices = new ArrayList<>();
        for (int run = 0; run < message.getChoicesCount(); run++) {
            for (int i = 0; i < message.getRepeats(run); i++) {
                choices.add(decode(message.getChoices(run)));
            }
        }
        Job scan =
                task.query() instanceof IndexQuery.Rollups rollups
                        ? IndexJobCodec.jobWith(rollups.task(), job.tenant())
                        : job;
        Optional<Answer> found =
                message.hasFound()
                        ? Optional.of(AnswerCodec.decode(message.getFound(), scan).answer())
                        : Optional.empty();
        return new Answer.Selection(choices, message.getDayFiles(), found);
    }

    private static int blocksOf(Job job) {
        return ((JobScope.Places) job.scope()).blocks().size();
    }

    private static BlockScanDecision decode(SelectionAnswer.Choice message) {
        BlockScanDecision choice = new BlockScanDecision(message.getScanReason());
        choice.answeredBy = message.getAnsweredBy();
        choice.usedOwnIndex = message.getUsedOwnIndex();
        if (message.hasRowGroups()) {
            choice.rowGroups = BitSet.valueOf(message.getRowGroups().asReadOnlyByteBuffer());
        }
        if (choice.isScanned()) {
            choice.rowGroupCount = message.getRowGroupCount();
            choice.endNanos = message.getEndNanos();
            choice.hasLostTags = message.getHasLostTags();
            choice.longestNanos = message.getLongestNanosMap();
            Map<Integer, Stripes> stripes = new HashMap<>();
            message.getStripesList()
                    .forEach(one ->
                            stripes.put(
                                    one.getRowGroup(), new Stripes(one.getFrom(), one.getTo())));
            choice.stripes = Map.copyOf(stripes);
        }
        return choice;
    }
}
