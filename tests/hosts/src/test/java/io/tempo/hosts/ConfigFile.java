package io.tempo.hosts;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;

import org.yaml.snakeyaml.Yaml;

import java.io.IOException;

/** A configuration file of the project, with further keys. */
final class ConfigFile {

    private static final YAMLMapper YAML = new YAMLMapper();

    private ConfigFile() {}

    /**
     * Returns the YAML of a file in {@code config/}.
     *
     * @param changes YAML whose keys are added, or replace those of the file
     */
    static String of(String name, String... changes) throws IOException {
        JsonNode all = YAML.readTree(TempoImage.checkout("config/" + name).toFile());
        for (String change : changes) {
            all = YAML.readerForUpdating(all).readValue(change);
        }
        // Jackson would quote variables, which then could not expand to a boolean.
        return new Yaml().dumpAsMap(YAML.convertValue(all, Object.class));
    }
}
