package io.tempo.core.storage.pins;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.json.Json;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.core.testing.MemoryObjectStore;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

class PinStoreTest {

    private static final TenantId SHOP = new TenantId("shop");
    private static final TraceId TRACE = TraceId.fromHex("7");
    private static final List<String> FOLDERS = List.of(PinStore.FOLDER);

    private final FaultyObjectStore objects =
            new FaultyObjectStore(new MemoryObjectStore(Clock.systemUTC()));
    private final PinStore writer = new PinStore(objects);
    private final PinStore reader = new PinStore(objects);

    private Pin write() throws IOException {
        return writer.write(
                SHOP, TRACE, Json.MAPPER.createObjectNode(), TracesData.getDefaultInstance());
    }

    private void failAllRequests() {
        objects.failWhen((operation, key) -> {
            throw new IOException("cannot " + operation + " " + key);
        });
    }

    @Test
    void onlyAPinnedTraceCostsARequest() throws IOException {
        writer.commit(write());
        reader.poll(FOLDERS);
        failAllRequests();

        new PinStore(objects).poll(List.of("shop"));
        assertThat(reader.find(new TenantId("shop2"), TRACE)).isEmpty();
        assertThat(reader.find(SHOP, TraceId.fromHex("8"))).isEmpty();
        assertThatThrownBy(() -> reader.find(SHOP, TRACE)).hasMessageContaining("cannot list");
    }

    @Test
    void aFailedPollHidesNoPin() throws IOException {
        writer.commit(write());
        failAllRequests();
        assertThatThrownBy(() -> reader.poll(FOLDERS)).isInstanceOf(IOException.class);
        objects.failWhen((_, _) -> {});

        assertThat(reader.find(SHOP, TRACE)).hasSize(1);
    }

    @Test
    void anUncommittedPinIsInvisibleAndDeletedAfterAnHour() throws IOException {
        Pin abandoned = write();
        Pin slow = write();
        objects.put(abandoned.name() + ".txt", new byte[1]);
        reader.poll(FOLDERS);
        assertThat(reader.find(SHOP, TRACE)).isEmpty();

        reader.deleteAbandoned(Instant.EPOCH);
        reader.deleteAbandoned(Instant.EPOCH.plus(Duration.ofMinutes(59)));
        assertThat(writer.commit(slow)).isTrue();
        reader.deleteAbandoned(Instant.EPOCH.plus(Duration.ofHours(1)));

        assertThat(reader.list(SHOP)).extracting(Pin::id).containsExactly(slow.id());
        assertThat(objects.get(abandoned.name() + ".txt")).hasSize(1);
        assertThat(writer.commit(abandoned)).isFalse();
    }

    /** The pin is deleted before each of the renewal's requests in turn, by an earlier listing. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4, 5})
    void aRenewalNeverBringsBackADeletedPin(int request) throws IOException {
        writer.commit(write());
        Pin pin = reader.list(SHOP).getFirst();
        AtomicInteger requests = new AtomicInteger();
        objects.failWhen((_, _) -> {
            if (requests.incrementAndGet() == request) {
                reader.delete(pin);
            }
        });

        writer.renew(pin, Json.MAPPER.createObjectNode(), TracesData.getDefaultInstance(), 1000);

        assertThat(objects.list(PinStore.FOLDER + "/")).isEmpty();
    }

    @Test
    void aRenewalHidesTheOldVersionOnlyOnceItIsCommitted() throws IOException {
        writer.commit(write());
        Pin pin = reader.list(SHOP).getFirst();
        List<Pin> beforeCommit = new ArrayList<>();
        objects.failWhen((operation, key) -> {
            if (operation.equals("put") && key.endsWith(".commit")) {
                beforeCommit.addAll(reader.find(SHOP, TRACE));
            }
        });

        writer.renew(pin, Json.MAPPER.createObjectNode(), TracesData.getDefaultInstance(), 1000);

        assertThat(beforeCommit).containsExactly(pin);
        assertThat(reader.find(SHOP, TRACE)).hasSize(1).doesNotContain(pin);
        assertThat(reader.otlp(pin)).as("for a lookup that has listed it").isPresent();
    }
}
