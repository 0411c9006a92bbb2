package io.tempo.metricsgen.remotewrite;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.LongStream;

@Tag("slow")
class KillTest {

    private static final Pattern WRITTEN = Pattern.compile("written (\\d+)\\.");

    /**
     * A process is killed in the middle of writing, while its receiver takes some requests. The
     * next one sends all that the first had taken, in order.
     */
    @Test
    void whatWasWrittenSurvivesTheKillOfTheProcess(@TempDir Path folder) throws IOException {
        try (FakeReceiver receiver = new FakeReceiver()) {
            Queue<Long> stored = new ConcurrentLinkedQueue<>();
            receiver.answer(request -> {
                long time = request.series().getFirst().timeMillis();
                if (time > 30) {
                    return HttpResponse.of(HttpStatus.SERVICE_UNAVAILABLE);
                }
                stored.add(time);
                return HttpResponse.of(HttpStatus.OK);
            });
            String keys = "url: '" + receiver.url() + "'";
            long last = 0;
            try (ChildJvm process =
                    ChildJvm.of(KilledWriter.class, folder.resolve("data").toString(), keys)
                            .start(folder.resolve("output"))) {
                process.awaitOutput(Pattern.compile("written 100\\."));
                process.passes("it sends", () -> assertThat(stored).contains(30L));
                process.kill();
                for (Matcher line = WRITTEN.matcher(process.output()); line.find(); ) {
                    last = Long.parseLong(line.group(1));
                }
            }
            receiver.answer(request -> {
                stored.add(request.series().getFirst().timeMillis());
                return HttpResponse.of(HttpStatus.OK);
            });

            long written = last;
            try (var _ =
                    TestRemoteWrite.open(
                            folder.resolve("data"), new SimpleMeterRegistry(), "", keys)) {
                Eventually.until("all is sent", () -> stored.contains(written));
            }
            assertThat(stored.stream().distinct())
                    .startsWith(LongStream.rangeClosed(1, written).boxed().toArray(Long[]::new));
        }
    }
}
