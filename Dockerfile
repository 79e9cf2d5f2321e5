# Builds chronik and its image from the source, for the engine's own architecture, amd64 or arm64:
#   docker build -t chronik .
# The second stage equals packaging/container/Containerfile, which starts from finished packages.
ARG BASE=debian:12-slim

FROM $BASE AS build
WORKDIR /chronik
# The compilers get a layer of their own, which a change of the source does not outdate.
COPY tools/dev tools/dev_*.sh tools/packages.txt tools/
RUN tools/dev packages build package
COPY . .
RUN tools/dev package \
 && mkdir /packages \
 && cp build/packages/set-up build/packages/chronik_*.deb build/packages/chronikctl_*.deb build/packages/plugins/*.deb /packages

FROM $BASE
COPY --from=build /packages /tmp/packages/
RUN /tmp/packages/set-up

# Any other uid works too: runtimes give it group 0. The broker writes nowhere but in the volume.
USER 10001:0
VOLUME /var/lib/chronik
EXPOSE 9092 9093 9644 19092
ENTRYPOINT ["/usr/share/chronik/kafka/entrypoint"]
LABEL org.opencontainers.image.title="chronik"
