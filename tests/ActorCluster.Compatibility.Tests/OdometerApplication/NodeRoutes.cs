using System.Reflection;
using ActorCluster;

namespace OdometerApplication;

/// <summary>Redirects the links of a node. That option is internal, and no release gives this program access to it.</summary>
static class NodeRoutes
{
    const BindingFlags Hidden = BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static;

    /// <summary>Sets the function that returns where a node connects instead of an address. The node must not have started.</summary>
    public static void Redirect(ClusterNode node, Func<string, string> via)
    {
        var setup = typeof(ClusterNode).GetField("_setup", Hidden)!.GetValue(node);
        var configureLinks = typeof(ClusterNodeSetup).GetProperty("ConfigureLinks", Hidden)!;
        var setVia = typeof(NodeRoutes).GetMethod(nameof(SetVia), Hidden)!.MakeGenericMethod(configureLinks.PropertyType.GenericTypeArguments[0]);
        configureLinks.SetValue(setup, setVia.CreateDelegate(configureLinks.PropertyType, via));
    }

    static TOptions SetVia<TOptions>(Func<string, string> via, TOptions options)
    {
        typeof(TOptions).GetProperty("Via")!.SetValue(options, via);
        return options;
    }
}
