# Builds chronik and its image from the source, for the engine's own architecture, amd64 or arm64:
#   docker build -t chronik .
# After `tools/dev package`, this takes its packages and compiles nothing:
#   docker build -t chronik --build-context packages=build/packages .
ARG BASE=debian:12-slim
ARG MICROMAMBA=mambaorg/micromamba:2

FROM $MICROMAMBA AS micromamba

FROM $BASE AS build
COPY --from=micromamba /bin/micromamba /usr/local/bin/
WORKDIR /chronik
# The compilers get a layer of their own, which a change of the source does not outdate.
COPY .python-version ./
COPY tools/dev tools/dev_*.sh tools/packages.txt tools/conda-packages.txt tools/
RUN tools/dev packages package && tools/dev --conda packages build
COPY . .
RUN tools/dev package

FROM scratch AS packages
COPY --from=build /chronik/build/packages/ /

FROM $BASE
COPY --from=packages /chronik_*.deb /chronikctl_*.deb /tmp/packages/
COPY packaging/container/set-up /tmp/packages/
RUN /tmp/packages/set-up

# Any other uid works too: runtimes give it group 0. The broker writes nowhere but in the volume.
USER 10001:0
VOLUME /var/lib/chronik
EXPOSE 9092 9093 9644 19092
ENTRYPOINT ["/usr/share/chronik/kafka/entrypoint"]
LABEL org.opencontainers.image.title="chronik"
