using System.Text.Json.Nodes;
using Gossip.Cli.Services;
using Gossip.Cli.Storage;

namespace Gossip.Cli.Tests.Services;

/// <summary>What <c>ps</c> and <c>apply</c> make of a node's report.</summary>
public sealed class SurvivalOutputTests
{
    [Theory, InlineData("NearlyFull", "healthy"), InlineData("WritesBlocked", "degraded")]
    public void A_ready_service_shows_its_volume_s_problem_and_the_losses_that_it_would_not_survive(string problem, string state)
    {
        var ready = new ServiceStatus("shop", "shop", "db", "Deployment", "healthy", null, 1, 1, 0, [], [], [], [], "");

        var row = ready.With(JsonNode.Parse($$"""
            {"survivesNodeLoss": false, "risks": [{"node": "n1", "reason": "OneCopy", "message": "one copy"}],
             "volumes": [{"name": "data", "status": "Bound", "size": 1, "requestedSize": 1,
                          "problems": [{"reason": "{{problem}}", "message": "trouble"}]}]}
            """)!);

        Assert.Equal((state, "volume data: trouble"), (row.State, row.Message));
        Assert.Equal("not n1", SurvivalInfo.CellOf(row.SurvivesNodeLoss, row.Risks).Text);
        Assert.Equal(["db, web would not survive the loss of n1: one copy"], SurvivalInfo.Explain([("db", row.Risks), ("web", row.Risks)]));
    }

    [Theory]
    [InlineData("/data/", false, null)]
    [InlineData("/tmp/cache", false, null)]
    [InlineData("/data/db", true, null)]
    [InlineData("/data/db", false, "VOLUME /data/db. On Docker or Podman")]
    [InlineData("/var/lib/db", true, "VOLUME /var/lib/db. What it writes there is not replicated")]
    public void An_image_s_volume_is_reported_unless_a_mount_has_it(string declared, bool coversInner, string? expected)
    {
        var container = new JsonObject { ["image"] = "db", ["mounts"] = JsonNode.Parse("""["/data"]"""), ["coversInner"] = coversInner };

        var warning = FailoverAdvice.OfImage("db", container, [declared]).SingleOrDefault();

        if (expected is null) Assert.Null(warning);
        else Assert.Contains(expected, warning, StringComparison.Ordinal);
    }
}
