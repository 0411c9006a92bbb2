package io.tempo.core.storage.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.storage.bucket.BucketException;

import org.junit.jupiter.api.Test;

import software.amazon.awssdk.services.s3.model.PutObjectResponse;

import java.util.ArrayList;
import java.util.List;

class LeaseVersionCleanerTest {

    private final List<String> deleted = new ArrayList<>();
    private BucketException.Kind failure;
    private final LeaseVersionCleaner versions =
            new LeaseVersionCleaner((name, version) -> {
                deleted.add(name + "@" + version);
                if (failure != null) {
                    throw new BucketException(failure, "refused", null);
                }
            });

    private void replace(String name, String... ids) throws BucketException {
        for (String id : ids) {
            versions.replace(name, () -> PutObjectResponse.builder().versionId(id).build());
        }
    }

    @Test
    void onlyVersionsThatWereReplacedAreDeleted() throws BucketException {
        replace("lease", "1", "2", "2");
        replace("other", "7");
        replace("unversioned", null, null, "null", "null");
        assertThatThrownBy(() ->
                        versions.replace(
                                "lease",
                                () -> {
                                    throw new BucketException(
                                            BucketException.Kind.CONDITION_FAILED, "412", null);
                                }))
                .isInstanceOf(BucketException.class);

        assertThat(deleted).containsExactly("lease@1");
    }

    @Test
    void aFailedDeletionFailsNoWriteAndAForbiddenOneIsTheLast() throws BucketException {
        failure = BucketException.Kind.TRANSIENT;
        replace("lease", "1", "2");
        failure = BucketException.Kind.FORBIDDEN;
        replace("lease", "3", "4", "5");

        assertThat(deleted).containsExactly("lease@1", "lease@2");
    }
}
