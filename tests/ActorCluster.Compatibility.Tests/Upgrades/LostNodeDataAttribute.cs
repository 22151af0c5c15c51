using System.Reflection;
using Xunit.Sdk;

namespace ActorCluster.Tests.Upgrades;

/// <summary>In a large sweep, adds a case for each removal policy under which a node can be lost. The policy follows the other arguments.</summary>
public sealed class LostNodeDataAttribute(params object[] arguments) : DataAttribute
{
    public const string GracePeriod = "grace-period";
    public const string Manual = "manual";

    public object[] Arguments => arguments;

    public override IEnumerable<object[]> GetData(MethodInfo testMethod) =>
        Sweep.IsLarge ? [[.. arguments, GracePeriod], [.. arguments, Manual]] : [];
}
