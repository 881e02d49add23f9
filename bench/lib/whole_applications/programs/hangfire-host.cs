#:sdk Microsoft.NET.Sdk.Web
#:package Hangfire.Core@1.8.25
#:package Hangfire.PostgreSql@1.21.1
#:package Npgsql@11.0.0
#:package Newtonsoft.Json@13.0.4
#:property PublishAot=false

// Each request enqueues a job, and answers with its result.
using Hangfire;
using Hangfire.PostgreSql;

var app = WebApplication.Create(args);
GlobalConfiguration.Configuration.UsePostgreSqlStorage(
    storage => storage.UseNpgsqlConnection(app.Configuration["database"]),
    new PostgreSqlStorageOptions { EnableLongPolling = true }
);
using BackgroundJobServer server = new(new BackgroundJobServerOptions { WorkerCount = 8 });
app.MapPost("/{token}", async (string token) =>
{
    var job = BackgroundJob.Enqueue(() => Uri.EscapeDataString(token));
    using var connection = JobStorage.Current.GetConnection();
    while (connection.GetStateData(job).Name is "Enqueued" or "Processing")
        await Task.Delay(100);
    return connection.GetStateData(job).Data["Result"];
});
app.Run();
