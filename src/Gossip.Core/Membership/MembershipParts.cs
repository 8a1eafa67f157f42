using Gossip.Core.Links;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core;

/// <summary>Who is alive and has what capacity, and how a message reaches them.</summary>
sealed class MembershipParts
{
    public MembershipParts(NodeConfig config, ulong boot, RandomStream random)
    {
        Outbox = new Outbox(config.Card.Id) { Boot = boot, StartId = random.For("start").Next(), Address = config.Card.Address };
        Swim = new Swim(config, boot, random.For("swim"), Outbox);
        Coordinator = new Coordinator(Swim);
        Router = new LinkRouter(Swim, Swim.Links, Outbox);
        Outbox.Router = Router;
        Links = [Router, new LinkMonitor(config, Swim, Swim.Links, Router, random.For("links"))];
    }

    public Outbox Outbox { get; }
    public Swim Swim { get; }
    public Coordinator Coordinator { get; }
    public LinkRouter Router { get; }

    /// <summary>The parts that find bad links, and route around them.</summary>
    public INodePart[] Links { get; }
}
