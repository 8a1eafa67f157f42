using Gossip.Core.Kinds;
using Gossip.Core.Network;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tests.Primitives;

/// <summary>What a member wrote whose API let it through ends no other node.</summary>
public class JsonTextsTests
{
    static readonly byte[] HalfAPair = """ "\ud800" """u8.ToArray(), NoUtf8 = [(byte)'"', 0xC3, (byte)'"'];

    [Fact]
    public void A_text_that_is_no_Unicode_is_empty()
    {
        foreach (var broken in (byte[][])[HalfAPair, NoUtf8])
        {
            Assert.Equal("", JsonTexts.TryParse(broken) is { } text ? JsonTexts.Scalar(text) : "");
            Assert.Equal("", ServiceSpec.Read(_ => broken).Alias);
        }
    }

    [Fact]
    public void A_policy_of_other_types_has_no_rule_that_fits()
    {
        var policy = FailurePolicy.Read(
            """{"rules":[3,{"action":"FailJob","onExitCodes":{"operator":"In","values":["x"]}}]}"""u8.ToArray());
        Assert.Null(policy.Judge(new PodFailure("default/p", [("c", 1)], IsDisrupted: false)));
        Assert.Empty(SuccessPolicy.Read("""{"rules":"all"}"""u8.ToArray()).Rules);
    }
}
