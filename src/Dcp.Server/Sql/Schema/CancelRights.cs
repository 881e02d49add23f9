namespace Dcp.Server.Sql;

/// <summary>
/// The logins that the catalog certainly allows to cancel their own sessions by pg_cancel_backend. A right that a
/// login inherits does not count, because the catalog check would not notice its end. Immutable.
/// </summary>
internal sealed class CancelRights
{
    /// <summary>
    /// A table of the roles that may call the function, and of the logins that begin their sessions in another role.
    /// The id 0 stands for all.
    /// </summary>
    internal const string Table =
        "(SELECT grantee AS id,true AS ok,xmin FROM pg_proc,aclexplode(coalesce(proacl,acldefault('f',proowner))) "
        + "WHERE oid=2171 UNION ALL SELECT setrole,false,xmin FROM pg_db_role_setting "
        + "WHERE setdatabase IN (0,(SELECT oid FROM pg_database WHERE datname=current_database())) "
        + "AND setconfig::text ~* '[{,\"](role|session_authorization)=') g";

    /// <summary>Lists <see cref="Table"/> with checksums, for the summary of catalog changes.</summary>
    internal const string SelectRows =
        $"SELECT 'g',CASE id WHEN 0 THEN '' ELSE pg_get_userbyid(id) END,ok,hashtext(xmin::text) FROM {Table}";

    private readonly ILookup<string?, bool> _byRole;

    internal CancelRights(IEnumerable<string?[]> summaryRows) =>
        _byRole = summaryRows.Where(row => row is ["g", _, _, _]).ToLookup(row => row[1], row => row[2] == "t");

    internal static CancelRights None { get; } = new([]);

    internal bool Includes(string login) => _byRole[""].Union(_byRole[login]).ToArray() is [true];
}
