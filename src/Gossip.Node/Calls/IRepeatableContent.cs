namespace Gossip.Node.Calls;

/// <summary>Marks a request's content that can be sent more than once.</summary>
interface IRepeatableContent;
