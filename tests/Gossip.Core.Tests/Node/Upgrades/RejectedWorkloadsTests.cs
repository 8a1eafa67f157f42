using System.Text;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Upgrades;
using Gossip.Core.Wire;

namespace Gossip.Core.Tests.Upgrades;

public sealed class RejectedWorkloadsTests
{
    [Fact]
    public void A_stored_workload_with_a_field_that_is_invalid_today_is_named_with_that_field()
    {
        var record = new WireBuffer();
        JournalRecord.WriteRows(record, [Deployment(1, "good", "Default"), Deployment(2, "bad", "Whatever")], own: false);

        var rejected = RejectedWorkloads.In(new StoreContents(null, [record.WrittenMemory], IsClean: false));

        Assert.StartsWith("Deployment/default/bad: spec.template.spec.dnsPolicy ", Assert.Single(rejected), StringComparison.Ordinal);
    }

    static Row Deployment(ulong writer, string name, string dnsPolicy)
    {
        var uid = new Uid(writer, 1);
        var template = $$$"""{"spec":{"dnsPolicy":"{{{dnsPolicy}}}","containers":[{"name":"a","image":"a"}]}}""";
        var birth = new ObjectBirth(new ObjectName("Deployment", "default", name), "apps/v1");
        return new Row(uid, RowKind.Object,
        [
            new Cell(Fields.Birth, uid.Birth, 1, default, birth.ToBytes()),
            new Cell(Fields.Template, new Dot(uid.Birth.Writer, 2), 1, default, Encoding.UTF8.GetBytes(template)),
        ]);
    }
}
