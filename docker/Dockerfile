# One image for every component: docker build -f docker/Dockerfile -t tempo .
# The target and its configuration follow the image's name, JVM options are in JAVA_OPTS:
#   docker run -e JAVA_OPTS=-Xmx2g tempo -target=querier -config.file=/etc/tempo/tempo.yaml

FROM maven:3.10-eclipse-temurin-25 AS build
WORKDIR /src
COPY . .
# The commit that -version prints: --build-arg REVISION=$(git rev-parse --short=8 HEAD)
ARG REVISION=
RUN --mount=type=cache,target=/root/.m2 mvn -B -q -Dmaven.test.skip -Dtempo.revision="$REVISION" -pl tempo-app -am package

FROM eclipse-temurin:25.0.5.1_2-jre-noble
RUN groupadd --gid 10001 tempo \
    && useradd --uid 10001 --gid 10001 --no-create-home --home-dir /var/tempo --shell /usr/sbin/nologin tempo \
    && install -d -m 777 /var/tempo
COPY --from=build /src/tempo-app/target/tempo.jar /usr/share/tempo/tempo.jar
# The start-up cache is made by the JVM that uses it. All targets share it.
RUN java -jar /usr/share/tempo/tempo.jar train
# A hardened container has no folder that native libraries could be unpacked into and loaded from.
RUN java -cp /usr/share/tempo/tempo.jar io.tempo.launcher.ImageNativeLibraries
# In a checkout it may be for its owner only.
COPY --chmod=755 docker/entrypoint.sh /usr/local/bin/tempo
# Where Tempo's image has its program: the health checks of compose files call it.
RUN ln -s /usr/local/bin/tempo /tempo
# By number, so that Kubernetes sees that it is not root.
USER 10001:10001
WORKDIR /var/tempo
# HTTP API, gRPC, OTLP/gRPC, OTLP/HTTP
EXPOSE 3200 9095 4317 4318
HEALTHCHECK --interval=30s --timeout=6s --start-period=60s \
    CMD ["/tempo", "-health"]
ENTRYPOINT ["tempo"]
