package io.tempo.hosts;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** What a {@link Host} runs, in the terms of a compose file. The setters return this object. */
final class Container {

    /** Many JVMs share few cores. */
    static final List<String> SMALL_JVM =
            List.of("-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    private final List<String> command;
    private final Map<String, String> environment = new LinkedHashMap<>();
    private final Map<String, Path> mounts = new LinkedHashMap<>();
    private final List<String> aliases = new ArrayList<>();
    private String user = "0:0";
    private String workdir = "/tmp";
    private Optional<String> hostname = Optional.empty();

    /** Runs a command; with an empty one the host only serves {@link Host#run}. */
    Container(List<String> command) {
        this.command = List.copyOf(command);
    }

    Container environment(Map<String, String> more) {
        environment.putAll(more);
        return this;
    }

    Map<String, String> environment() {
        return environment;
    }

    /** Shows a file or folder at a path. Only those of the {@link Network} are writable. */
    Container mount(String path, Path source) {
        mounts.put(path, source.toAbsolutePath());
        return this;
    }

    Map<String, Path> mounts() {
        return mounts;
    }

    /** Adds a name in DNS, which other hosts may have too. */
    Container alias(String name) {
        aliases.add(name);
        return this;
    }

    List<String> aliases() {
        return aliases;
    }

    /** Sets the user, as {@code uid:gid}. */
    Container user(String ids) {
        user = ids;
        return this;
    }

    String user() {
        return user;
    }

    Container workdir(String path) {
        workdir = path;
        return this;
    }

    String workdir() {
        return workdir;
    }

    /** Sets the host name; as in Docker, it is random otherwise. */
    Container hostname(String name) {
        hostname = Optional.of(name);
        return this;
    }

    Optional<String> hostname() {
        return hostname;
    }

    List<String> command() {
        return command;
    }
}
