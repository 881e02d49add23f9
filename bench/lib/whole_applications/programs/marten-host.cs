#:sdk Microsoft.NET.Sdk.Web
#:package Marten@9.62.0
#:property PublishAot=false

// Each request stores a document and a stream of two events, and reads the document back.
using Marten;

var app = WebApplication.Create(args);
await using var store = DocumentStore.For(options =>
{
    options.Connection(app.Configuration["database"]!);
    options.Schema.For<Order>().Index(order => order.Token);
    options.Events.AddEventType<OrderChanged>();
});
await store.Storage.ApplyAllConfiguredChangesToDatabaseAsync();
app.MapPost("/{token}", async (string token) =>
{
    await using var session = store.LightweightSession();
    var stream = session.Events.StartStream(new OrderChanged(token)).Id;
    session.Store(new Order(token, stream));
    await session.SaveChangesAsync();
    await session.Events.AppendExclusive(stream, new OrderChanged(token));
    await session.SaveChangesAsync();
    return await session.Query<Order>().SingleAsync(order => order.Stream == stream);
});
app.Run();

public sealed record Order(string Token, Guid Stream)
{
    public int Id { get; set; }
}

public sealed record OrderChanged(string Token);
