namespace Dcp.Net.Tls;

/// <summary>The content of a TLS record.</summary>
internal enum RecordContent
{
    /// <summary>A message of TLS itself, without data.</summary>
    Control,
    Data,

    /// <summary>The other end will send no more data.</summary>
    End,

    /// <summary>The record is invalid or an alert; <see cref="TlsRecordLayer.Problem"/> has the reason.</summary>
    Invalid,
}
