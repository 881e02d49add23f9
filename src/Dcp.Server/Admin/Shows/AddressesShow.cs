namespace Dcp.Server.Admin.Shows;

/// <summary>The addresses of entries of [databases], with the names that clients may ask for.</summary>
internal sealed class AddressesShow()
    : Show(
        "ADDRESSES",
        "address = listen address",
        "name = database name requested by the client; * matches any other",
        "database = database entry that serves it",
        "listening:int4 = 0 if dcp cannot listen there; see SHOW PROBLEMS"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        from address in context.Host.Registry.Config.EntryListenAddresses.Values
        let isListening = context.Control.ListensOn(address.Address)
        from name in address.EntryByName
        orderby address.Address.ToString(), name.Key
        select (string?[])[address.Address.ToString(), name.Key, name.Value, Cell.Format(isListening)];
}
