package planted;

import org.w3c.dom.Document;
import org.w3c.dom.Node;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

import java.io.File;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import javax.xml.xpath.XPathConstants;
import javax.xml.xpath.XPathExpressionException;
import javax.xml.xpath.XPathFactory;

/**
 * A module that Maven has built. Its tests get the JVM options, properties and environment that the
 * root {@code pom.xml} gives Surefire, without any profile.
 *
 * @param folder relative to the project's folder, which is the working directory
 */
record MavenModule(Path folder) {

    private static final Path ROOT_POM = Path.of("pom.xml");
    private static final String SUREFIRE =
            "/project/build/plugins/plugin[artifactId='maven-surefire-plugin']/configuration";
    private static final Pattern REFERENCE = Pattern.compile("[$@]\\{([^}]+)}");

    static MavenModule ofSource(Path file) {
        return new MavenModule(Path.of(file.toString().split("/src/", -1)[0]));
    }

    /** The module with a test, which is given as {@code package.Class#method}. */
    static MavenModule ofTest(String test) throws IOException, CheckFailedException {
        String source = "src/test/java/" + test.split("[#$]", -1)[0].replace('.', '/') + ".java";
        try (Stream<Path> found =
                Files.find(Path.of(""), 2, (folder, _) -> Files.exists(folder.resolve(source)))) {
            List<Path> folders = found.toList();
            if (folders.size() != 1) {
                throw new CheckFailedException(
                        "expected one module with %s, found %s".formatted(source, folders));
            }
            return new MavenModule(folders.getFirst());
        }
    }

    /** The class path of the module's tests, with absolute paths. */
    String classPath() throws IOException, CheckFailedException {
        Path target = folder.resolve("target").toAbsolutePath();
        if (!Files.exists(target.resolve("classpath"))) {
            throw new CheckFailedException(
                    folder + " is not built; run ./build -DskipTests -P-train package");
        }
        return String.join(
                File.pathSeparator,
                target.resolve("test-classes").toString(),
                target.resolve("classes").toString(),
                Files.readString(target.resolve("classpath")).strip());
    }

    /**
     * The options of a test's JVM.
     *
     * @param scratch takes the place of {@code target}, so that jqwik does not remember a failure
     *     that a planted bug has caused
     */
    List<String> jvmOptions(Path scratch) throws IOException {
        Map<String, String> properties = new HashMap<>(elements(ROOT_POM, "/project/properties/*"));
        properties.putAll(elements(folder.resolve("pom.xml"), "/project/properties/*"));
        properties.put("maven.multiModuleProjectDirectory", System.getProperty("user.dir"));
        properties.put("project.build.directory", scratch.toString());

        // Surefire enables assertions and sets basedir without being told.
        List<String> options =
                new ArrayList<>(List.of("-ea", "-Dbasedir=" + folder.toAbsolutePath()));
        options.addAll(List.of(resolve(setting("argLine"), properties).strip().split("\\s+", -1)));
        Properties system = new Properties();
        system.load(new StringReader(setting("properties/configurationParameters")));
        system.putAll(elements(ROOT_POM, SUREFIRE + "/systemPropertyVariables/*"));
        for (String name : system.stringPropertyNames()) {
            options.add("-D" + name + "=" + resolve(system.getProperty(name), properties));
        }
        return options;
    }

    static Map<String, String> environment() throws IOException {
        return elements(ROOT_POM, SUREFIRE + "/environmentVariables/*");
    }

    private static String setting(String path) throws IOException {
        return elements(ROOT_POM, SUREFIRE + "/" + path).values().stream()
                .findFirst()
                .orElseThrow(() -> new IOException("pom.xml lacks Surefire's setting " + path));
    }

    private static String resolve(String text, Map<String, String> properties) {
        return REFERENCE
                .matcher(text)
                .replaceAll(reference ->
                        Matcher.quoteReplacement(
                                Objects.requireNonNull(
                                        properties.get(reference.group(1)),
                                        "pom.xml does not define " + reference.group())));
    }

    /** The names and texts of the elements that an XPath selects. */
    private static Map<String, String> elements(Path pom, String xpath) throws IOException {
        try {
            Document document =
                    DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(pom.toFile());
            NodeList nodes =
                    (NodeList)
                            XPathFactory.newInstance()
                                    .newXPath()
                                    .evaluate(xpath, document, XPathConstants.NODESET);
            Map<String, String> elements = new LinkedHashMap<>();
            for (int i = 0; i < nodes.getLength(); i++) {
                Node node = nodes.item(i);
                elements.put(node.getNodeName(), node.getTextContent().strip());
            }
            return elements;
        } catch (ParserConfigurationException | SAXException | XPathExpressionException e) {
            throw new IOException("cannot read %s from %s".formatted(xpath, pom), e);
        }
    }
}
