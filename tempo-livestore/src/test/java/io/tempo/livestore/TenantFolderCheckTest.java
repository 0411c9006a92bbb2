package io.tempo.livestore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;

import io.tempo.core.model.TenantId;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

final class TenantFolderCheckTest {

    private static final List<TenantId> OTHERS =
            List.of(new TenantId("team"), new TenantId("other"));

    @ParameterizedTest
    @CsvSource({
        "unix, Team, ''",
        "unix, a*b, ''",
        "unix, nul, ''",
        "macos, team, ''",
        "macos, nul, ''",
        "macos, dot., ''",
        "macos, Team, ignores case",
        "windows, Shop, ''",
        "windows, TEAM, ignores case",
        "windows, a*b, cannot name a folder"
    })
    void aTenantIsRefusedOnlyIfItWouldGetNoFolderOfItsOwn(String system, String id, String reason)
            throws IOException {
        Configuration rules =
                switch (system) {
                    case "windows" -> Configuration.windows();
                    case "macos" -> Configuration.osX();
                    default -> Configuration.unix();
                };
        try (FileSystem files = Jimfs.newFileSystem(rules)) {
            Path root = Files.createDirectories(files.getPath("data"));

            String refusal = TenantFolderCheck.refusal(root, new TenantId(id), OTHERS).orElse("");

            assertThat(refusal).contains(reason);
            assertThat(refusal.isEmpty()).isEqualTo(reason.isEmpty());
            assertThat(root).isEmptyDirectory();
        }
    }

    @Test
    void aFolderThatIsAwayRefusesNoTenantForGood(@TempDir Path folder) {
        assertThatThrownBy(() ->
                        TenantFolderCheck.refusal(
                                folder.resolve("away"), new TenantId("Team"), OTHERS))
                .isInstanceOf(IOException.class);
    }
}
