# Build from the repository root: docker build -f apps/vitrine/Dockerfile -t vitrine .

FROM node:24-bookworm AS build
WORKDIR /src
COPY . .
RUN npx -y pnpm@12 install --frozen-lockfile \
 && npx -y pnpm@12 package \
 && npm install --global --prefix /opt/vitrine ./dist/vitrine-*.tgz

FROM node:24-bookworm-slim
COPY --from=build /opt/vitrine /opt/vitrine
ENV PATH=/opt/vitrine/bin:$PATH
RUN mkdir -p /var/lib/kafka/data && chown -R 1000:0 /var/lib/kafka && chmod -R g+w /var/lib/kafka

# The user ID and data directory of apache/kafka, so that existing volume definitions apply.
USER 1000
VOLUME /var/lib/kafka/data
# Commands look for a cluster in ./data, so `docker exec kafka vitrine status` needs no options.
WORKDIR /var/lib/kafka

EXPOSE 9092
HEALTHCHECK --interval=5s --timeout=5s --start-period=60s CMD ["vitrine", "container", "--health-check"]
ENTRYPOINT ["vitrine", "container"]
