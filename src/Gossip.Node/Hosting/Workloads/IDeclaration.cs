using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Node.Workloads;

/// <summary>An object that a host app's code declares, and of which the host that was deployed last has its way.</summary>
interface IDeclaration
{
    /// <summary>As the host's node metadata lists it.</summary>
    string Name { get; }

    /// <summary>Equal for two declarations that say the same.</summary>
    string Text { get; }

    ObjectName ObjectName { get; }

    string ApiVersion { get; }

    /// <summary>The object's fields, with the text and the stamp as the annotations that <see cref="Declaration.Read"/> finds.</summary>
    /// <param name="held">Null for a new object.</param>
    ImmutableArray<ObjectField> ToFields(DeclarationStamp stamp, ObjectView? held = null);
}
