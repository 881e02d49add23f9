namespace Dcp.Workload.Workloads.Flights;

/// <summary>Argument names. They match the workload that this one is modeled on, with some additions.</summary>
internal static class FlightsArguments
{
    public const string ScheduleFrequency = "schedule_freq";
    public const string StatusFrequency = "status_freq";
    public const string InventoryFrequency = "inventory_freq";
    public const string PriceFrequency = "price_freq";
    public const string GenerateFrequency = "generate_freq";
    public const string UpdateFrequency = "update_freq";
    public const string LookupFrequency = "lookup_freq";
    public const string SearchFrequency = "search_freq";
    public const string PointLookup = "point_lookup";
    public const string BatchSize = "batch_size";
    public const string Delay = "delay";
    public const string Flights = "flights";
}
