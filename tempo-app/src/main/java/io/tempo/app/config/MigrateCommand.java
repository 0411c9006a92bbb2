package io.tempo.app.config;

import io.tempo.app.terminal.Cells;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.config.loader.ConfigMigration;
import io.tempo.core.config.loader.TenantLimits;
import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.config.schema.ConfigProblem;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.PrintWriter;
import java.util.List;
import java.util.concurrent.Callable;

/** The command {@code tempo config migrate}, which converts a Tempo 2 configuration for Tempo 3. */
@Command(
        name = "migrate",
        mixinStandardHelpOptions = true,
        description = {
            "Prints a configuration file of Tempo 2.x, or its per-tenant overrides, converted to"
                    + " Tempo 3, without its comments.",
            "Standard error lists the changes. The exit code is 1 if the file has unknown keys, or"
                    + " the result still has errors."
        })
final class MigrateCommand implements Callable<Integer> {

    @Spec private CommandSpec spec;

    @Parameters(paramLabel = "FILE", description = "the old file; it is not changed")
    private String file;

    @Override
    public Integer call() {
        PrintWriter out = spec.commandLine().getOut();
        PrintWriter err = spec.commandLine().getErr();
        try {
            String old = ConfigLoader.readFile(file);
            if (old.isBlank()) {
                err.println(file + " is empty; redirect the output to another file than this one");
                return 1;
            }
            ConfigMigration.Result result = ConfigMigration.migrate(file, old);
            out.print(result.yaml());
            result.notes().forEach(note -> err.println(Cells.clean(note)));
            result.warnings().forEach(warning -> err.println("warning: " + Cells.clean(warning)));
            if (result.yaml().contains("${")) {
                err.println("The result refers to the environment: check it with -config.verify");
            } else {
                check(result).forEach(warning -> err.println("warning: " + warning));
            }
            return 0;
        } catch (ConfigException e) {
            err.println(e.getMessage());
            return 1;
        } finally {
            out.flush();
            err.flush();
        }
    }

    /** Loads the result as a server would, and returns its warnings. */
    private static List<ConfigProblem> check(ConfigMigration.Result result) {
        return switch (result.kind()) {
            case MAIN -> ServerConfigLoader.loadYaml("result", result.yaml()).warnings();
            case TENANT_LIMITS ->
                    TenantLimits.parse("result", result.yaml(), ServerConfigLoader.load(List.of()))
                            .warnings();
        };
    }
}
