using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using MessagePack;

namespace Gossip.Core.Tests.Queues;

public sealed class ItemFormatTests
{
    /// <summary>Release 0.3.0 skips fields only at the end of an array.</summary>
    [Fact]
    public void The_optional_fields_of_a_stored_item_come_last_and_are_read_back()
    {
        var item = new QueueItem(Dot.None, "id")
        {
            Details = new JobDetails
            {
                After = [new JobRef("bills", "bill", Dot.None, 5) { AcceptsAnyEnd = true }],
                Runs = [new RunRecord(1, "a", 2, 3, 4, RunResult.Failed, "no") { Exception = "cause", TraceId = "ab" }],
                Recurrence = new Recurrence(new CronTiming("@daily", default, "UTC"), default, "mail", "", 0) { PauseChangedAt = 9 },
                IsProvisional = true,
            },
        };

        var stored = QueueItem.Decode(item.Encode(out _)).Encode(out _);

        Assert.EndsWith(
            """[["bills","bill",0,0,5,true]],[[1,"a",2,3,4,1,"no","cause","ab"]],0,false,0,-1,"",0,0,"""
            + """["@daily",0,"UTC",0,"mail","",0,false,0,0,[],9],true]]""",
            MessagePackSerializer.ConvertToJson(stored), StringComparison.Ordinal);
    }

    [Fact]
    public void A_name_and_a_kept_payload_follow_the_fields_of_release_0_5_and_cost_other_items_nothing()
    {
        var waiting = new QueueItem(Dot.None, "id") { Body = "7"u8.ToArray(), Details = new JobDetails() };
        var named = waiting with { Details = new JobDetails { Name = "Brew" } };
        // As an owner of release 0.5.0 sends it.
        var finished = waiting.Finish(ItemState.Succeeded, default, 0, "8"u8.ToArray());

        var kept = QueueItem.Decode(finished.Inherit(named, keepsPayload: true).Encode(out _));

        Assert.EndsWith("""null,false,false,"Brew","Nw=="]]""", JsonOf(kept), StringComparison.Ordinal);
        Assert.Equal("8"u8, kept.Body.Span);
        Assert.Same(finished, finished.Inherit(waiting, keepsPayload: false));
        Assert.EndsWith("0,0,null]]", JsonOf(finished), StringComparison.Ordinal);

        static string JsonOf(QueueItem item) => MessagePackSerializer.ConvertToJson(item.Encode(out _));
    }
}
