using System.Runtime.InteropServices;
using System.Text;
using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>
/// The operating system's authentication modules (PAM), service <c>pgbouncer</c>. Blocks as long as the modules do,
/// but leaves their delay after a wrong password to the caller. Only for <see cref="PamHelperProgram"/>, never in
/// the pooler.
/// </summary>
internal static unsafe partial class Pam
{
    private const string ServiceName = "pgbouncer";
    private const string LibraryName = "libpam.so.0";
    private const int Success = 0;
    private const int ServiceUnavailable = 9;
    private const int ConversationError = 19;
    private const int UnknownModule = 28;
    private const int RemoteHostItem = 4;
    private const int FailDelayItem = 10;
    private const int PromptEchoOff = 1;
    private const int PromptEchoOn = 2;

    /// <summary>The delay that the present check has asked for.</summary>
    private static TimeSpan s_failDelay;

    internal static PasswordVerdict Check(PamRequest request)
    {
        try
        {
            return Run(request);
        }
        catch (Exception exception) when (exception is DllNotFoundException or EntryPointNotFoundException)
        {
            return new(VerdictKind.Unverifiable, $"pam: {LibraryName} is not installed");
        }
    }

    private static PasswordVerdict Run(PamRequest request)
    {
        fixed (byte* secret = Encoding.UTF8.GetBytes(request.Password + '\0'))
        {
            Conversation conversation = new() { Callback = &Converse, Data = secret };
            nint handle;
            var result = PamStart(ServiceName, request.User, &conversation, &handle);
            if (result != Success)
                return new(VerdictKind.Unverifiable, $"pam: pam_start failed with {result}");
            if (request.Address.Length > 0)
                _ = PamSetItem(handle, RemoteHostItem, request.Address);
            s_failDelay = TimeSpan.Zero;
            _ = PamSetItem(handle, FailDelayItem, &RecordFailDelay);
            result = PamAuthenticate(handle, 0);
            if (result == Success)
                result = PamAcctMgmt(handle, 0);
            var reason = $"pam: {Marshal.PtrToStringUTF8(PamStrError(handle, result)) ?? "failed"}";
            _ = PamEnd(handle, result);
            return result switch
            {
                Success => PasswordVerdict.Accepted,
                ServiceUnavailable or UnknownModule => new(VerdictKind.Unverifiable, reason) { Delay = s_failDelay },
                _ => new(VerdictKind.Rejected, reason) { Delay = s_failDelay },
            };
        }
    }

    /// <summary>The library calls this instead of sleeping, also after a success.</summary>
    [UnmanagedCallersOnly]
    private static void RecordFailDelay(int result, uint microseconds, void* data) =>
        s_failDelay = TimeSpan.FromMicroseconds(result == Success ? 0 : microseconds);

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

    [LibraryImport(LibraryName, EntryPoint = "pam_set_item")]
    private static partial int PamSetItem(nint handle, int item, delegate* unmanaged<int, uint, void*, void> callback);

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
