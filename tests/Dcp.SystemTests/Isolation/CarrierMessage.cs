namespace Dcp.SystemTests.Isolation;

/// <summary>Protocol messages that can carry a leak vector's statement.</summary>
internal enum CarrierMessage
{
    /// <summary>Any message with SQL.</summary>
    Statement,

    /// <summary>A message with SQL, followed by a row of COPY data.</summary>
    CopyData,

    /// <summary>The protocol's function call.</summary>
    FunctionCall,
}
