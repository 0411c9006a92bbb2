package io.tempo.querier.remote;

import io.tempo.core.index.IndexEntry;
import io.tempo.core.jobs.IndexMessage;
import io.tempo.core.jobs.JobDone;
import io.tempo.core.jobs.JobMessage;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.IndexTask;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.PluginTask;
import io.tempo.querier.job.QueryPlugin;

import java.util.List;
import java.util.function.Supplier;

/**
 * Converts a plugin's tasks and answers to and from the fields that {@code jobs.proto} reserves for
 * them. Decoding throws {@link IllegalArgumentException} if a message is malformed.
 */
public interface CodecPlugin extends QueryPlugin {

    Supplier<CodecPlugin> INSTANCE = QueryPlugin.lazily(CodecPlugin.class);

    void encode(PluginTask<?> task, JobMessage.Builder message);

    PluginTask<?> decodeTask(JobMessage message);

    IndexMessage.Builder encode(IndexTask.OfPlugin<?> task, IndexMessage.Builder message);

    IndexTask.OfPlugin<?> decodeTask(IndexMessage message, List<IndexEntry> files);

    void encode(Answer.OfPlugin answer, Job job, JobDone.Builder message);

    Answer.OfPlugin decodeAnswer(JobDone message, Job job);
}
