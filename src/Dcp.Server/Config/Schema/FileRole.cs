namespace Dcp.Server.Config.Schema;

/// <summary>The use of the file that a key names. <see cref="ConfigFiles"/> derives its lists from this.</summary>
internal enum FileRole
{
    /// <summary>The key names no file.</summary>
    None,

    /// <summary>A reload reads it, and all nodes of a cluster need the same content.</summary>
    Shared,

    /// <summary>A reload reads it. Nodes may share it, or each have their own.</summary>
    Tls,

    /// <summary>A login reads it. Each node renews its own, so a copy could be expired or for another host.</summary>
    Credential,

    /// <summary>dcp writes or ignores it.</summary>
    Unread,
}
