namespace Dcp.SystemTests.Packaging;

/// <summary>Runs the image's files with the services of <c>compose/compose.yaml</c> and of the manual.</summary>
public sealed class ComposeTests
{
    [Fact]
    public async Task The_image_replaces_those_of_PgBouncer() =>
        Assert.Equal(
            [
                "url-alone: healthy; 5432 and 6432 serve in transaction pooling",
                "edoburu-parts: healthy; 5432 and 6432 serve in transaction pooling",
                "edoburu-port: healthy; 7000 serve in session pooling",
                "edoburu-mounted: healthy; 6432 serve in statement pooling; ignored POOL_MODE",
                "bitnami: healthy; 6432 serve in transaction pooling; ignored PGBOUNCER_INIT_SLEEP_TIME",
                "bitnami-mounted: healthy; 6432 serve in session pooling",
                "unreadable-users: pg_isready exits 1, dcp ready exits 1: no user can log in",
                "dcp: healthy; 5432 and 6432 serve in transaction pooling",
            ],
            await Sandbox.RunAsync("compose.py")
        );
}
