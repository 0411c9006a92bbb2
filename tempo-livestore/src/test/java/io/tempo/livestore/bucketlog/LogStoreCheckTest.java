package io.tempo.livestore.bucketlog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;

import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.PreconditionFailedException;
import io.tempo.core.storage.UnsupportedConditionException;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FaultyObjectStore;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

final class LogStoreCheckTest {

    private LocalObjectStore folder;
    private FaultyObjectStore store;

    @BeforeEach
    void open(@TempDir Path path) throws IOException {
        folder = new LocalObjectStore(path);
        store = new FaultyObjectStore(folder);
    }

    @AfterEach
    void checkThatNoTrialObjectIsLeft() throws IOException {
        assertThat(folder.list("")).isEmpty();
    }

    private void assertUnfit(String problem) {
        assertThatThrownBy(() -> LogStoreCheck.run(store))
                .hasMessageContainingAll(problem, "peers.log: local");
    }

    @Test
    void storeWithAtomicCreatesPassesAndNoObjectIsReplaced() throws IOException {
        Multiset<String> operations = ConcurrentHashMultiset.create();
        AtomicInteger succeeded = new AtomicInteger();
        store.failWhen((operation, _) -> operations.add(operation));
        store.loseAnswerWhen((operation, _) -> {
            if (operation.equals("putIf")) {
                succeeded.incrementAndGet();
            }
        });

        LogStoreCheck.run(store);

        assertThat(succeeded).as("one write for each object").hasValue(operations.count("delete"));
        assertThat(operations.elementSet()).containsOnly("putIf", "delete");
    }

    @Test
    void storeThatRefusesTheFirstWriteIsUnfit() {
        AtomicBoolean isFirst = new AtomicBoolean(true);
        store.failWhen((_, key) -> {
            if (isFirst.getAndSet(false)) {
                throw new PreconditionFailedException(key);
            }
        });
        assertUnfit("refused to create a new object");
    }

    @Test
    void storeThatIgnoresConditionsIsUnfit() {
        store.overlookConditions();
        assertUnfit("accepted 4 of 4 simultaneous writes");
    }

    @Test
    void storeWhoseConditionsRaceIsUnfit() {
        // The store checks the condition, and writes only after a second writer has checked it too.
        AtomicBoolean isFirst = new AtomicBoolean(true);
        Multiset<String> checked = ConcurrentHashMultiset.create();
        store.overlookConditions();
        store.failWhen((operation, key) -> {
            if (operation.equals("putIf") && !isFirst.getAndSet(false)) {
                if (checked.add(key, 1) >= 2) {
                    throw new PreconditionFailedException(key);
                }
                Eventually.passes(
                        "a second write runs at the same time",
                        () -> assertThat(checked.count(key)).isGreaterThan(1));
            }
        });
        assertUnfit("accepted 2 of 4 simultaneous writes");
    }

    @Test
    void storeThatRejectsConditionsIsUnfit() {
        store.failWhen((operation, _) -> {
            if (operation.equals("putIf")) {
                throw new UnsupportedConditionException("status 501 NotImplemented");
            }
        });
        assertUnfit("status 501");
    }

    @Test
    void outageIsNotReportedAsAnUnfitStore() {
        store.loseAnswerWhen((_, _) -> {
            throw new IOException("connection reset");
        });
        assertThatThrownBy(() -> LogStoreCheck.run(store)).hasMessage("connection reset");
    }
}
