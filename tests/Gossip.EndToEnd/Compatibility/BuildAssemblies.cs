using System.Reflection;
using System.Runtime.Loader;

namespace Gossip.EndToEnd.Compatibility;

/// <summary>Loads the assemblies of one build, apart from those of any other.</summary>
sealed class BuildAssemblies(string directory) : AssemblyLoadContext
{
    public Assembly this[string name] => LoadFromAssemblyName(new AssemblyName(name));

    // System.CommandLine is shared, so that the tests can read the commands of any build through one set of types.
    protected override Assembly? Load(AssemblyName name) =>
        name.Name != "System.CommandLine" && Path.Combine(directory, $"{name.Name}.dll") is var path && File.Exists(path)
            ? LoadFromAssemblyPath(path)
            : null;
}
