namespace Gossip;

/// <summary>How files are turned into objects. The properties are the options of <c>gossip apply</c>.</summary>
public sealed class ApplicationOptions
{
    /// <summary>Where the objects go. By default <c>default</c>, or for a Compose project a namespace of the project's name.</summary>
    public string? Namespace { get; set; }

    /// <summary>
    /// The name of a Compose project, or of a unit that has no file name. Kubernetes manifests need a name for objects to be removed
    /// when they leave the files.
    /// </summary>
    public string? Name { get; set; }

    /// <summary>The Compose profiles to enable.</summary>
    public IList<string> Profiles { get; } = [];

    /// <summary>The instances to make of a template unit, such as <c>1</c> for <c>web@1.service</c>.</summary>
    public IList<string> Instances { get; } = [];

    /// <summary>Files with variables for Compose, in place of <c>.env</c>.</summary>
    public IList<string> EnvFiles { get; } = [];

    /// <summary>The variables that a Compose file can read. By default those of this process.</summary>
    public IReadOnlyDictionary<string, string>? Environment { get; set; }
}
