namespace Dcp.SystemTests.Isolation;

/// <summary>Protocol messages that can carry a leak vector's statement.</summary>
internal enum CarrierMessage
{
    /// <summary>Any message with SQL.</summary>
    Statement,

    /// <summary>The same, with a row for COPY behind it.</summary>
    CopyData,

    /// <summary>The protocol's function call.</summary>
    FunctionCall,
}
