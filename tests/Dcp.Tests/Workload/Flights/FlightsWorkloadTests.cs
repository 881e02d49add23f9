using Dcp.Terminal;
using Dcp.Workload.Workloads;
using Dcp.Workload.Workloads.Flights;

namespace Dcp.Tests.Workload.Flights;

public sealed class FlightsWorkloadTests
{
    [Fact]
    public void By_default_all_operations_are_enabled_with_their_usual_arguments()
    {
        FlightsWorkload workload = new();
        var arguments = WorkloadArguments.Validate(workload.Arguments, new Dictionary<string, string>());

        Assert.Equal(
            ["schedule", "status", "inventory", "price", "generate", "update", "lookup", "search"],
            ((IWorkload)workload).GetEnabledOperations(arguments)
        );
        Assert.Equal(
            (10, 90, 75, 25, 64, 100),
            (
                arguments.GetInt("schedule_freq"),
                arguments.GetInt("status_freq"),
                arguments.GetInt("inventory_freq"),
                arguments.GetInt("price_freq"),
                arguments.GetInt("batch_size"),
                arguments.GetInt("delay")
            )
        );
    }

    [Fact]
    public void Optional_operations_are_enabled_only_with_a_nonzero_frequency()
    {
        FlightsWorkload workload = new();
        var arguments = WorkloadArguments.Validate(
            workload.Arguments,
            new Dictionary<string, string>
            {
                ["lookup_freq"] = "50",
                ["generate_freq"] = "1",
                ["update_freq"] = "0",
                ["search_freq"] = "0",
                ["price_freq"] = "0",
            }
        );

        Assert.Equal(
            ["schedule", "status", "inventory", "price", "generate", "lookup"],
            ((IWorkload)workload).GetEnabledOperations(arguments)
        );
    }

    [Fact]
    public void Flights_go_from_phase_to_phase_and_end_when_they_have_arrived()
    {
        Assert.Equal("BOARDING", FlightPhase.Next("SCHEDULED"));
        Assert.Equal("DEPARTED", FlightPhase.Next("BOARDING"));
        Assert.Equal("ARRIVED", FlightPhase.Next("DEPARTED"));
        Assert.Equal("ARRIVED", FlightPhase.Next("ARRIVED"));
        Assert.Throws<ExternalFailureException>(() => FlightPhase.Next("LOST"));
    }
}
