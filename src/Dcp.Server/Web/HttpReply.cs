using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Dcp.Server.Web;

/// <summary>Writes complete responses, and reads small JSON bodies of requests.</summary>
internal static class HttpReply
{
    internal const string JsonContentType = "application/json";

    internal const int MaxBodySize = 8 * 1024;

    internal static Task WriteTextAsync(HttpContext context, int status, string text)
    {
        context.Response.StatusCode = status;
        return WriteBytesAsync(context, "text/plain; charset=utf-8", Encoding.UTF8.GetBytes(text));
    }

    internal static async Task WriteBytesAsync(HttpContext context, string contentType, ReadOnlyMemory<byte> bytes)
    {
        context.Response.ContentType = contentType;
        context.Response.ContentLength = bytes.Length;
        if (!HttpMethods.IsHead(context.Request.Method))
            await context.Response.Body.WriteAsync(bytes, context.RequestAborted);
    }

    internal static Task WriteObjectAsync(HttpContext context, Action<Utf8JsonWriter> writeMembers) =>
        WriteBytesAsync(context, JsonContentType, JsonObjects.Write(writeMembers));

    /// <summary><c>{"ok": …, "message": …}</c></summary>
    internal static Task WriteJsonMessageAsync(HttpContext context, int status, string message)
    {
        context.Response.StatusCode = status;
        return WriteObjectAsync(context, json =>
        {
            json.WriteBoolean("ok", status == StatusCodes.Status200OK);
            json.WriteString("message", message);
        });
    }

    /// <summary>
    /// Reads the body's string properties. If it is not a flat JSON object, sends an error and returns null.
    /// </summary>
    internal static async Task<IReadOnlyDictionary<string, string>?> ReadBodyAsync(HttpContext context)
    {
        // A form on another site cannot send this type without permission.
        var contentType = context.Request.ContentType?.Split(';')[0].Trim();
        if (!JsonContentType.Equals(contentType, StringComparison.OrdinalIgnoreCase))
        {
            await WriteJsonMessageAsync(
                context,
                StatusCodes.Status415UnsupportedMediaType,
                $"the body must be {JsonContentType}"
            );
            return null;
        }

        using MemoryStream body = new();
        var chunk = new byte[1024];
        var isTooLong = false;
        while (await context.Request.Body.ReadAsync(chunk, context.RequestAborted) is > 0 and var length)
        {
            // The body is still read to its end. Otherwise a client that is sending would find its connection closed,
            // and get no response.
            isTooLong |= body.Length + length > MaxBodySize;
            if (!isTooLong)
                body.Write(chunk, 0, length);
        }

        if (isTooLong)
        {
            await WriteJsonMessageAsync(
                context,
                StatusCodes.Status413PayloadTooLarge,
                $"the body is longer than {MaxBodySize} bytes"
            );
            return null;
        }

        if (Parse(body.ToArray()) is { } values)
            return values;
        await WriteJsonMessageAsync(
            context,
            StatusCodes.Status400BadRequest,
            "the body must be a small JSON object of strings"
        );
        return null;
    }

    private static Dictionary<string, string>? Parse(byte[] body)
    {
        try
        {
            using var document = JsonDocument.Parse(body, new JsonDocumentOptions { MaxDepth = 2 });
            if (document.RootElement.ValueKind != JsonValueKind.Object)
                return null;
            Dictionary<string, string> values = new(StringComparer.Ordinal);
            foreach (var property in document.RootElement.EnumerateObject())
            {
                if (property.Value.ValueKind != JsonValueKind.String)
                    return null;
                values[property.Name] = property.Value.GetString()!;
            }

            return values;
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
