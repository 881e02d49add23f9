using System.Runtime.InteropServices;
using System.Text;
using Dcp.Net;

namespace Dcp.Server.Session;

/// <summary>
/// The operating system's authentication modules (PAM), service <c>pgbouncer</c>. Blocks as long as the modules do,
/// often for seconds after a wrong password. Any thread, and several at once.
/// </summary>
internal static unsafe partial class Pam
{
    private const string ServiceName = "pgbouncer";
    private const string LibraryName = "libpam.so.0";
    private const int Success = 0;
    private const int ConversationError = 19;
    private const int RemoteHostItem = 4;
    private const int PromptEchoOff = 1;
    private const int PromptEchoOn = 2;

    /// <summary>
    /// Checks up to 16 logins at a time, each on a thread of its own, because a wrong password blocks the thread for
    /// seconds.
    /// </summary>
    private static readonly BlockingCallRunner s_pamRunner = new("dcp-pam", 16);

    /// <inheritdoc cref="Check"/>
    internal static Task<string?> CheckAsync(string user, string password, string? address) =>
        s_pamRunner.RunAsync(() => Check(user, password, address));

    /// <summary>Null if the password is correct. Otherwise the reason, for the log.</summary>
    internal static string? Check(string user, string password, string? address)
    {
        try
        {
            return Run(user, password, address);
        }
        catch (Exception exception) when (exception is DllNotFoundException or EntryPointNotFoundException)
        {
            return $"pam cannot be used: {LibraryName} is not installed";
        }
    }

    private static string? Run(string user, string password, string? address)
    {
        fixed (byte* secret = Encoding.UTF8.GetBytes(password + '\0'))
        {
            Conversation conversation = new() { Callback = &Converse, Data = secret };
            nint handle;
            var result = PamStart(ServiceName, user, &conversation, &handle);
            if (result != Success)
                return $"pam_start failed with {result}";
            if (address is not null)
                _ = PamSetItem(handle, RemoteHostItem, address);
            result = PamAuthenticate(handle, 0);
            if (result == Success)
                result = PamAcctMgmt(handle, 0);
            var reason =
                result == Success ? null : $"pam: {Marshal.PtrToStringUTF8(PamStrError(handle, result)) ?? "failed"}";
            _ = PamEnd(handle, result);
            return reason;
        }
    }

    /// <summary>Answers a module's prompts with the password. Messages that are not prompts get no response.</summary>
    [UnmanagedCallersOnly]
    private static int Converse(int count, Message** messages, Response** responses, void* data)
    {
        if (count is < 1 or > 32)
            return ConversationError;

        // The library frees this memory with C's free().
        var replies = (Response*)NativeMemory.AllocZeroed((nuint)count, (nuint)sizeof(Response));
        for (var i = 0; i < count; i++)
        {
            if (messages[i]->Style is PromptEchoOff or PromptEchoOn)
                replies[i].Text = CopyToNative((byte*)data);
        }

        *responses = replies;
        return Success;
    }

    private static byte* CopyToNative(byte* text)
    {
        var bytes = MemoryMarshal.CreateReadOnlySpanFromNullTerminated(text);
        var copy = (byte*)NativeMemory.AllocZeroed((nuint)bytes.Length + 1);
        bytes.CopyTo(new Span<byte>(copy, bytes.Length));
        return copy;
    }

    [LibraryImport(LibraryName, EntryPoint = "pam_start", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int PamStart(string service, string user, Conversation* conversation, nint* handle);

    [LibraryImport(LibraryName, EntryPoint = "pam_set_item", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int PamSetItem(nint handle, int item, string value);

    [LibraryImport(LibraryName, EntryPoint = "pam_authenticate")]
    private static partial int PamAuthenticate(nint handle, int flags);

    [LibraryImport(LibraryName, EntryPoint = "pam_acct_mgmt")]
    private static partial int PamAcctMgmt(nint handle, int flags);

    [LibraryImport(LibraryName, EntryPoint = "pam_strerror")]
    private static partial nint PamStrError(nint handle, int result);

    [LibraryImport(LibraryName, EntryPoint = "pam_end")]
    private static partial int PamEnd(nint handle, int result);

    /// <summary>A prompt, as the library lays it out.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private readonly struct Message(int style, nint text)
    {
        public readonly int Style = style;
        public readonly nint Text = text;
    }

    /// <summary>A response; the second field is unused and stays 0.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Response(int code)
    {
        public byte* Text = null;
        public readonly int Code = code;
    }

    private struct Conversation
    {
        public delegate* unmanaged<int, Message**, Response**, void*, int> Callback;
        public void* Data;
    }
}
