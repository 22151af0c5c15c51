using System.Reflection;

namespace ActorCluster.Serialization;

/// <summary>Recognizes the fields that Debug builds up to release 0.6.0 have stored by mistake.</summary>
static class DebugBuilds
{
    /// <summary>
    /// Returns whether such a build may have stored the value of an ignored property. It missed a getter with a local variable, which a Release
    /// build cannot distinguish from a plain one. Without a setter, a Release build assumes that the field is data.
    /// </summary>
    public static bool MayHaveStored(Type type, FieldInfo field) => MemberDiscovery.PropertiesOf(type).Any(property =>
        MemberDiscovery.IsIgnored(property) && new FieldUsage(property.GetMethod, [field]) is var getter && getter.Returned == field
        && (property.CanWrite ? new FieldUsage(property.SetMethod, [field]).TakesArgument is null : getter.HasDebugCode));
}
