package io.tempo.app;

import io.tempo.core.config.Config;
import io.tempo.core.config.StorageBackend;
import io.tempo.core.config.loader.LoadedConfig;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Describes where relative data paths resolve to. This image has another working directory than
 * Tempo's, so such paths may end up outside the mounted volume.
 */
final class RelativePathNotice {

    private RelativePathNotice() {}

    /** Returns one line for each relative data path in the configuration. */
    static List<String> describe(LoadedConfig loaded) {
        Config config = loaded.config();
        Map<String, Path> folders = new LinkedHashMap<>();
        if (config.storage().trace().backend() == StorageBackend.LOCAL) {
            folders.put("storage.trace.local.path", config.storage().trace().local().path());
        }
        folders.put("live_store.wal.path", config.liveStore().wal().path());
        folders.put("live_store.shutdown_marker_dir", config.liveStore().shutdownMarkerDir());
        if (!config.metricsGenerator().storage().remoteWrite().isEmpty()) {
            folders.put(
                    "metrics_generator.storage.path",
                    Path.of(config.metricsGenerator().storage().path()));
        }
        folders.put(
                "overrides.user_configurable_overrides.client.local.path",
                config.overrides().userConfigurableOverrides().client().local().path());
        List<String> lines = new ArrayList<>();
        folders.forEach((key, path) -> {
            if (loaded.positions().containsKey(key)
                    && !path.isAbsolute()
                    && !path.toString().isEmpty()) {
                lines.add(
                        "%s is relative to the working directory: %s is %s"
                                .formatted(key, path, path.toAbsolutePath().normalize()));
            }
        });
        return lines;
    }
}
