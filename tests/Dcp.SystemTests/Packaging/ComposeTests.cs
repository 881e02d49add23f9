namespace Dcp.SystemTests.Packaging;

/// <summary>Runs the image's files with the services of <c>compose/compose.yaml</c> and of the manual.</summary>
public sealed class ComposeTests
{
    [Fact]
    public async Task The_image_can_replace_common_PgBouncer_images() =>
        Assert.Equal(
            [
                "url-alone: healthy; 5432 and 6432 serve in transaction pooling; SIGTERM waits for clients",
                "edoburu-parts: healthy; 5432 and 6432 serve in transaction pooling; SIGINT waits for servers",
                "edoburu-port: healthy; 7000 serve in session pooling; SIGTERM waits for clients",
                "edoburu-mounted: healthy; 6432 serve in statement pooling; ignored POOL_MODE; SIGINT waits for servers",
                "edoburu-user: healthy; 6432 serve in statement pooling; SIGTERM waits for clients",
                "bitnami: healthy; 6432 serve in transaction pooling; ignored PGBOUNCER_INIT_SLEEP_TIME; SIGINT waits for servers",
                "bitnami-mounted: healthy; 6432 serve in session pooling; SIGTERM waits for clients",
                "unreadable-users: pg_isready exits 1, dcp ready exits 1: no user can log in; SIGTERM waits for servers",
                "dcp: healthy; 5432 and 6432 serve in transaction pooling; SIGTERM waits for clients",
            ],
            await Sandbox.RunAsync("compose.py")
        );
}
