# The environment of .github/workflows/test.yml. ./test and `dcp lab up --install` add the packages that they need.
FROM debian:12

# The manual's commands use psql and sudo. The checkout belongs to a user of the host, whom Git does not know.
RUN apt-get update \
    && apt-get --yes --no-install-recommends install \
        bzip2 ca-certificates curl gcc git libc6-dev libicu72 postgresql-client sudo xz-utils \
    && git config --system --add safe.directory '*'

ADD https://dot.net/v1/dotnet-install.sh /tmp/
RUN bash /tmp/dotnet-install.sh --channel 11.0 --install-dir /usr/share/dotnet \
    && ln -s /usr/share/dotnet/dotnet /usr/local/bin/

# Only ./test uses these.
COPY --from=node:26-bookworm-slim /usr/local /usr/local
COPY --from=mambaorg/micromamba:2.9.0 /bin/micromamba /usr/local/bin/

ENV LANG=C.UTF-8
WORKDIR /dcp
