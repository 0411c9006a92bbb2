package io.tempo.core.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpRequestWriter;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.memory.MemoryAccount;

import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.zip.GZIPOutputStream;

class RequestBodyTest {

    private static final int MAX_LENGTH = 500_000;

    private final MemoryAccount budget = new MemoryAccount(1_000_000);

    private record Upload(HttpRequestWriter request, CompletableFuture<RequestBody> body) {}

    /** Returns when the first piece has been taken. */
    private Upload begin(int promised, byte[] first) {
        HttpRequestWriter request =
                HttpRequest.streaming(
                        RequestHeaders.builder(HttpMethod.POST, "/")
                                .contentLength(promised)
                                .build());
        CompletableFuture<RequestBody> body =
                RequestBody.collect(ServiceRequestContext.of(request), request, budget, MAX_LENGTH);
        request.write(HttpData.wrap(first));
        request.whenConsumed().join();
        return new Upload(request, body);
    }

    @Test
    void aBodyIsAllocatedOnceWhileThereIsRoom() {
        Upload upload = begin(100_000, new byte[10]);
        assertThat(budget.used()).isEqualTo(100_000);
        upload.request.write(HttpData.wrap(new byte[99_990]));
        upload.request.close();
        try (RequestBody body = upload.body.join()) {
            assertThat(body.length()).isEqualTo(100_000);
            assertThat(budget.used()).isEqualTo(100_000);
        }
        assertThat(budget.used()).isZero();
    }

    @Test
    void stalledClientsLeaveTheBudgetToOthers() {
        for (int client = 0; client < 100; client++) {
            assertThat(begin(50_000, new byte[10]).body).isNotDone();
        }
        assertThat(budget.used()).isLessThan(budget.limit() / 8);
    }

    @Test
    void gzipIsUnpackedIntoTheRoomThatItNames() throws Exception {
        try (RequestBody body = unpacked(70_000)) {
            assertThat(body.length()).isEqualTo(70_000);
            assertThat(body.bytes().length).isEqualTo(70_001);
        }
    }

    @Test
    void gzipOfSeveralMembersIsLongerThanItsLastOneSays() throws Exception {
        try (RequestBody body = unpacked(70_000, 0)) {
            assertThat(Arrays.copyOf(body.bytes(), body.length())).isEqualTo(content(70_000));
        }
    }

    @Test
    void aBodyThatFitsTheBudgetIsNotRefusedForTheRoomThatItWouldGrowInto() throws Exception {
        budget.setAside(600_000);
        try (RequestBody body = unpacked(390_000, 0)) {
            assertThat(body.length()).isEqualTo(390_000);
        }
        assertThatThrownBy(() -> unpacked(410_000, 0)).hasMessageContaining("more heap");
    }

    @Test
    void aBodyPassesIfItsTwoFormsFitTheBudgetOnlyOneAtATime() throws Exception {
        budget.setAside(600_000);
        byte[] noise = new byte[350_000];
        new Random(1).nextBytes(noise);
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(packed)) {
            gzip.write(noise);
        }
        Upload upload = begin(packed.size(), packed.toByteArray());
        upload.request.close();

        try (RequestBody body = upload.body.join()) {
            BodyDecoder.decode(body, "gzip", MAX_LENGTH);
            assertThat(Arrays.copyOf(body.bytes(), body.length())).isEqualTo(noise);
            assertThat(budget.used()).isEqualTo(body.bytes().length);
        }
        assertThat(budget.used()).isZero();
    }

    @Test
    void aBodyThatCanNeverFitIsRefusedBeforeItTakesMemory() {
        budget.setAside(600_000);
        assertThatThrownBy(() -> begin(450_000, new byte[10]).body.getNow(null))
                .hasMessageContaining("more heap");
        assertThat(budget.used()).isZero();
    }

    private static byte[] content(int length) {
        byte[] content = new byte[length];
        Arrays.fill(content, (byte) 'x');
        return content;
    }

    private RequestBody unpacked(int... memberLengths) throws IOException, RequestException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        for (int length : memberLengths) {
            try (GZIPOutputStream member = new GZIPOutputStream(packed)) {
                member.write(content(length));
            }
        }
        Upload upload = begin(packed.size(), packed.toByteArray());
        upload.request.close();
        RequestBody body = upload.body.join();
        BodyDecoder.decode(body, "gzip", MAX_LENGTH);
        return body;
    }
}
