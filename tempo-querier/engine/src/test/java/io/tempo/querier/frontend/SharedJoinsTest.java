package io.tempo.querier.frontend;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.index.file.Cacheable;
import io.tempo.core.testing.Eventually;
import io.tempo.querier.frontend.split.SharedJoinCache;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.FutureTask;

final class SharedJoinsTest {
    private record Key() {}

    private record Join(long memoryBytes) implements Cacheable {}

    private final SharedJoinCache joins = new SharedJoinCache(FrontendKit.memory(1 << 30).pool());

    private Join get(SharedJoinCache.Joining<Join> joining) throws InterruptedException {
        return joins.get(new Key(), List.of(), Join.class, joining, () -> true);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aConcurrentRequestJoinsOnlyIfTheFirstFails(boolean fails) throws Exception {
        FutureTask<Join> second = new FutureTask<>(() -> get(() -> new Join(2)));
        SharedJoinCache.Joining<Join> first =
                () -> {
                    Thread waiting = Thread.ofPlatform().start(second);
                    Eventually.until(
                            "the second request waits",
                            () -> waiting.getState() == Thread.State.WAITING);
                    if (fails) {
                        throw new CancellationException();
                    }
                    return new Join(1);
                };

        if (fails) {
            assertThatThrownBy(() -> get(first)).isInstanceOf(CancellationException.class);
        } else {
            assertThat(get(first)).isEqualTo(new Join(1));
        }
        assertThat(second.get()).isEqualTo(new Join(fails ? 2 : 1));
    }
}
