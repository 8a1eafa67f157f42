using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Node.Tests.Hosting;

public sealed class OptionalClassesTests
{
    [Fact]
    public void A_card_that_fitted_still_fits_and_offers_the_classes_if_it_has_room()
    {
        var cards = Enumerable.Range(1, NodeCard.EncodedMax).Select(length => new NodeCard(
            "a", NodeAddress.V4(1, 1), Labels.Of([.. new string('x', length).Chunk(60).Select((part, at) => ($"k{at}", new string(part)))]),
            [], Resources.Zero, ["process"], "")).TakeWhile(CardCodec.Fits).ToList();
        List<NodeNote> notes = [];
        var results = cards.ConvertAll(card => OptionalClasses.AddTo(card, ["oci", "containers"], notes.Add));

        Assert.All(results, card => Assert.True(CardCodec.Fits(card)));
        Assert.Equal(["containers", "oci", "process"], results[0].Runtimes);
        Assert.Equal(["process"], results[^1].Runtimes);
        Assert.Equal(results.Count(card => card.Runtimes.Length == 1), notes.Count);
    }
}
