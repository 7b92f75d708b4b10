/* Writes what a PostgreSQL server of a test reads when it starts. */
#include "postgres_config.h"

#include "unprivileged.h"

#include <string.h>
#include <unistd.h>

FILE *postgres_config_append(const char *directory, const char *name)
{
    char path[TEMP_PATH_MAX + 32];
    snprintf(path, sizeof path, "%s/data/%s", directory, name);
    FILE *file = fopen(path, "a");
    if (!file) {
        unprivileged_give_up(name, directory);
    }
    return file;
}

void postgres_config_write(const char *directory, const postgres_options *options)
{
    FILE *file = postgres_config_append(directory, "postgresql.conf");
    const int connections = options->max_connections > 0 ? options->max_connections : 50;
    fprintf(file,
            "listen_addresses = '127.0.0.1'\nunix_socket_directories = '%s'\ncluster_name = '%s'\n"
            "max_connections = %d\nfsync = %s\nshared_buffers = '4MB'\nhuge_pages = off\n"
            "dynamic_shared_memory_type = mmap\nlog_line_prefix = '%%m [%%p] '\n"
            "search_path = 'app, public'\n",
            directory, strrchr(directory, '/') + 1, connections, options->no_fsync ? "off" : "on");
    if (options->secure) {
        fprintf(file, "ssl = on\nssl_cert_file = '%s/server.crt'\nssl_key_file = '%s/server.key'\n",
                directory, directory);
    }
    for (int i = 0; options->extra && options->extra[i]; i++) {
        fprintf(file, "%s\n", options->extra[i]);
    }
    fclose(file);
}

void postgres_config_secure(const char *directory)
{
    char *argv[] = {"openssl",
                    "req",
                    "-x509",
                    "-newkey",
                    "ec",
                    "-pkeyopt",
                    "ec_paramgen_curve:prime256v1",
                    "-nodes",
                    "-days",
                    "2",
                    "-subj",
                    "/CN=localhost",
                    "-addext",
                    "subjectAltName=DNS:localhost",
                    "-keyout",
                    "server.key",
                    "-out",
                    "server.crt",
                    NULL};
    char path[TEMP_PATH_MAX + 32];
    unprivileged_run("openssl makes no certificate", directory, argv);
    snprintf(path, sizeof path, "%s/data/pg_hba.conf", directory);
    if (truncate(path, 0) != 0) {
        unprivileged_give_up(path, directory);
    }
    FILE *file = postgres_config_append(directory, "pg_hba.conf");
    fprintf(file, "local all all trust\nlocal replication all trust\n"
                  "hostssl all all all scram-sha-256\n");
    fclose(file);
}
