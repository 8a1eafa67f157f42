using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Requests;

/// <summary>Adds what the cluster allocates, such as a Service's address, to the fields that a user writes.</summary>
/// <param name="stored">The object as it is now. Null for a new one.</param>
/// <returns>Why the write is rejected, or null.</returns>
delegate Refused? CompleteFields(
    ObjectName name, ImmutableArray<ObjectField> fields, CatalogObject? stored, out ImmutableArray<ObjectField> completed);
