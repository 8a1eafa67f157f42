using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using static Gossip.Core.Tests.Tables.TestCluster;

namespace Gossip.Core.Tests.Tables;

public class DependenciesTests
{
    [Theory, InlineData("Recreate", "db"), InlineData("RollingUpdate", null)]
    public void A_ready_pod_serves_its_dependents_unless_an_update_is_about_to_stop_it(string strategy, string? missing)
    {
        var cluster = new TestCluster();
        var dependencies = new Dependencies(cluster.Slots, cluster.Members);
        var type = Field("spec.strategy", $$"""{"type":"{{strategy}}"}""");
        cluster.Create(new ObjectName("Service", "default", "db"), Field("spec.selector", """{"app":"hello"}"""));
        cluster.Create(Deployment("db"), [.. Fields(1), type]);
        var old = cluster.Wanted[0];
        cluster.Admit(old, "n1");
        var dependent = old.Template with { DependsOn = ["db"] };
        Assert.Null(dependencies.Missing(dependent, "default", cluster.Now.Monotonic));

        var changed = Template.Replace("100m", "200m", StringComparison.Ordinal);
        cluster.Do(new ReplaceObject(Deployment("db"), 0, [.. Fields(1, changed), type]));
        Assert.Contains(cluster.Wanted, slot => slot.Id == old.Id);
        Assert.Equal(missing, dependencies.Missing(dependent, "default", cluster.Now.Monotonic));
    }
}
