package io.tempo.metricsgen.remotewrite;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.model.TenantId;
import io.tempo.metricsgen.series.LabelMaker;
import io.tempo.metricsgen.series.MetricType;
import io.tempo.metricsgen.series.SampleSink;

import java.io.IOException;
import java.nio.file.Path;

/** A process that writes one collection after another, and prints each, until it is killed. */
final class KilledWriter {

    private KilledWriter() {}

    /**
     * Writes.
     *
     * @param arguments the folder, and a receiver's keys in one line
     */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        RemoteWrite remoteWrite =
                TestRemoteWrite.open(
                        Path.of(arguments[0]), new SimpleMeterRegistry(), "", arguments[1]);
        SampleSink sink = remoteWrite.sink(TenantId.SINGLE_TENANT);
        LabelMaker labels = new LabelMaker();
        for (int time = 1; ; time++) {
            sink.begin(time);
            sink.family("calls_total", MetricType.COUNTER, "Calls.");
            sink.sample(labels.of("calls_total"), time, null);
            sink.end();
            System.out.println("written " + time + ".");
            Thread.sleep(5);
        }
    }
}
