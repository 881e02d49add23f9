using System.Buffers;
using System.Text.Json;

namespace Dcp.Server.Web;

/// <summary>Writes JSON objects whose members a function writes.</summary>
internal static class JsonObjects
{
    /// <summary>One object as UTF-8.</summary>
    internal static byte[] Write(Action<Utf8JsonWriter> writeMembers)
    {
        ArrayBufferWriter<byte> buffer = new(1024);
        using (Utf8JsonWriter json = new(buffer))
        {
            json.WriteStartObject();
            writeMembers(json);
            json.WriteEndObject();
        }

        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>An object for the item, or null without one.</summary>
    internal static void WriteObject<T>(
        this Utf8JsonWriter json,
        string name,
        T? item,
        Action<Utf8JsonWriter, T> writeMembers
    )
        where T : class
    {
        if (item is null)
        {
            json.WriteNull(name);
            return;
        }

        json.WriteStartObject(name);
        writeMembers(json, item);
        json.WriteEndObject();
    }

    internal static void WriteBooleanOrNull(this Utf8JsonWriter json, string name, bool? value)
    {
        if (value is null)
            json.WriteNull(name);
        else
            json.WriteBoolean(name, value.Value);
    }

    /// <summary>An array with an object for each item.</summary>
    internal static void WriteObjects<T>(
        this Utf8JsonWriter json,
        string name,
        IEnumerable<T> items,
        Action<Utf8JsonWriter, T> writeMembers
    )
    {
        json.WriteStartArray(name);
        foreach (var item in items)
        {
            json.WriteStartObject();
            writeMembers(json, item);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }
}
