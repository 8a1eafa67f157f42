using Gossip.Matrix;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests.Deploys;

public sealed class MatrixTests
{
    /// <summary>Of the bad hosts, only one that restarts reads its disk.</summary>
    public static TheoryData<RoutineEvent, bool> Columns =>
    [
        .. from column in Enum.GetValues<RoutineEvent>()
           from haveDisks in (bool[])[false, true]
           where haveDisks || column is < RoutineEvent.OneFailsFast or RoutineEvent.OneKeepsRestarting
           select (column, haveDisks),
    ];

    [Theory]
    [MemberData(nameof(Columns))]
    [SystemTest]
    public async Task Nothing_is_lost_work_goes_on_and_health_is_true(RoutineEvent column, bool haveDisks)
    {
        var isInEveryRun = haveDisks ? column is RoutineEvent.OneKilled : column is RoutineEvent.RollingDeploy;
        if (!isInEveryRun) FullRun.Require(FullRun.Costly);
        await using var hosts = new VirtualHosts(VirtualHosts.Small) { HaveDisks = haveDisks };
        await hosts.Run.FillAsync();
        await hosts.Run.RunAsync(column);

        // These would mean that a recovery had to guess.
        Assert.False(hosts.Log.Has("StateRecovered") || hosts.Log.Has("StateLossAccepted"));
    }

    [Fact]
    public void Every_kind_of_work_and_every_service_of_the_library_has_a_row()
    {
        var services = new ServiceCollection();
        services.AddGossip(_ => { });
        var library = services.Select(one => one.ServiceType)
            .Where(type => type is { IsInterface: true, IsPublic: true } && type.Assembly == typeof(WorkKind).Assembly);
        object[] kinds = [.. Enum.GetValues<WorkKind>(), .. library];

        Assert.Contains(typeof(IGossipLocks), kinds);
        Assert.Empty(kinds.Except(MatrixRows.Of(VirtualHosts.Small).SelectMany(row => row.Covers)));
    }
}
