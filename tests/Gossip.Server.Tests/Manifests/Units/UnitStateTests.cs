using Gossip.Core.Tables.Claims;
using Gossip.Formats.Tests.Compose;
using Gossip.Formats.Units;
using Gossip.Kubernetes.Manifests;
using static Gossip.Formats.Tests.Units.UnitFiles;

namespace Gossip.Formats.Tests.Units;

public sealed class UnitStateTests
{
    [Theory]
    [InlineData("StateDirectory=a", true), InlineData("ConfigurationDirectory=a", true), InlineData("ReadWritePaths=/srv/a", true)]
    [InlineData("BindPaths=/srv/a:/a", true), InlineData("[Unit]\nRequiresMountsFor=/a", true)]
    [InlineData("[Unit]\nRequires=srv-a.mount", true), InlineData("StateDirectory=a\nType=oneshot", true)]
    [InlineData("CacheDirectory=a\nLogsDirectory=a\nRuntimeDirectory=a", false), InlineData("BindReadOnlyPaths=/srv/a", false)]
    [InlineData("StateDirectory=a\n[X-Fleet]\nGlobal=true", false)]
    [InlineData("WorkingDirectory=/srv/a", true), InlineData("WorkingDirectory=-/data", true), InlineData("WorkingDirectory=%S/a", true)]
    [InlineData("WorkingDirectory=~\nUser=a", true), InlineData("WorkingDirectory=/", false), InlineData("WorkingDirectory=/opt/a", false)]
    [InlineData("WorkingDirectory=/tmp/a", false), InlineData("WorkingDirectory=/srv/a\nProtectSystem=strict", false)]
    public void A_unit_with_data_is_tied_to_its_machine(string more, bool isTied)
    {
        var converted = Service(more).Valid();
        var volumes = converted.Objects[^1].Template().Below("spec", "volumes")!.AsArray();
        Assert.Equal(isTied, volumes.Any(volume => volume.Below("persistentVolumeClaim", "claimName").AsText() == "web-state"));
        Assert.Equal(isTied, converted.Objects[0].Annotation(ObjectMeta.NodePath) == "true");
        Assert.Equal("web", AppliedUnit.Of(converted.Inventories.Single())!.Workload.Name);
    }

    [Fact]
    public void A_new_unit_starts_beside_those_with_its_files_and_does_not_change_them()
    {
        var db = ("db.service", Minimal + "StateDirectory=db");
        var first = Convert(db);
        var second = Convert(first.Inventories, ("dump.service", Minimal + "StateDirectory=db/dumps"));

        var annotations = second["Deployment", "dump"].Template().Below("metadata", "annotations");
        Assert.Equal("db-state", annotations.Below(ClaimBook.CompanionsAnnotation).AsText());
        var again = Convert([.. first.Inventories, .. second.Inventories], db);
        Assert.Equal(first.Conversion.ToYaml(), again.Conversion.ToYaml());
    }

    [Fact]
    public async Task A_unit_that_already_runs_is_tied_to_that_machine()
    {
        var converted = Service("StateDirectory=a");
        var cluster = new FakeProjectCluster { RunningOn = { ["web"] = "n2" } };
        await UnitState.KeepNodesAsync(converted.Conversion.Applications, cluster, default);
        Assert.Equal("n2", converted["PersistentVolumeClaim", "web-state"].Annotation(ClaimBinding.NodeAnnotation));
    }
}
