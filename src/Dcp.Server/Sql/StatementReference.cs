namespace Dcp.Server.Sql;

/// <summary>
/// The name of a prepared statement in a text: in EXECUTE (by itself, in EXPLAIN, in CREATE TABLE AS), or in PREPARE.
/// </summary>
/// <param name="Name">The name as the database reads it, before it is cut to the maximum length.</param>
/// <param name="IsPrepare">The text prepares the statement, and does not use it.</param>
internal readonly record struct StatementReference(byte[] Name, bool IsPrepare);
