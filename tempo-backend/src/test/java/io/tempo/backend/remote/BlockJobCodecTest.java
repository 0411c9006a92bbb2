package io.tempo.backend.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;

import io.tempo.backend.job.BlockJob;
import io.tempo.core.tempopb.JobType;
import io.tempo.core.tempopb.NextJobResponse;
import io.tempo.core.traceql.engine.QuerySemanticsRevision;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.UUID;

final class BlockJobCodecTest {
    private static final String CHANGED_RULE = "{ span.vip || status = error }";

    @Test
    void aWorkerAppliesAChangedRuleOnlyForAnUpgradedScheduler() throws IOException {
        assertThatThrownBy(() -> BlockJobCodec.decode(retention(CHANGED_RULE, 0)))
                .hasMessageContaining("upgrade the backend-scheduler");
        assertThat(
                        BlockJobCodec.decode(
                                        retention(CHANGED_RULE, QuerySemanticsRevision.REVISION))
                                .operation())
                .isInstanceOf(BlockJob.Drop.class);
        assertThat(BlockJobCodec.decode(retention("{ status = error }", 0)).operation())
                .isInstanceOf(BlockJob.Drop.class);
    }

    private static NextJobResponse retention(String query, int revision) {
        String meta =
                """
                {"format": "vParquet5", "blockID": "%s", "tenantID": "a"}
                """
                        .formatted(new UUID(0, 1));
        NextJobResponse.Builder job =
                NextJobResponse.newBuilder()
                        .setJobId(new UUID(0, 2).toString())
                        .setType(JobType.JOB_TYPE_RETENTION);
        job.getDetailBuilder().setTenant("a");
        job.getRewriteBuilder()
                .addInputs(ByteString.copyFromUtf8(meta))
                .setOutput(new UUID(0, 3).toString())
                .getExpiredBuilder()
                .setQueryRevision(revision)
                .addRulesBuilder()
                .setQuery(query)
                .setExpired(true);
        return job.build();
    }
}
