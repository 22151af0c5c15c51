using System.Collections.Concurrent;
using System.Reflection;

namespace ActorCluster.Workflows;

/// <summary>What a workflow class declares.</summary>
sealed record WorkflowType(Type Class, string Name, int Version, Payload Input, bool? StaysCanceled)
{
    const string KindPrefix = "workflow-";
    const int MaxNameLength = 50;

    static readonly ConcurrentDictionary<Type, WorkflowType> Known = new();

    /// <summary>Gets a text that changes when the class is deployed with other code.</summary>
    public string Code => $"{Class.FullName} {Class.Module.ModuleVersionId} {Assembly.GetEntryAssembly()?.ManifestModule.ModuleVersionId}";

    /// <exception cref="ArgumentException">The attribute is missing or invalid.</exception>
    public static WorkflowType Of(Type type) => Known.GetOrAdd(type, Read);

    /// <exception cref="ArgumentException">The name is invalid.</exception>
    public static string KindOf(string name) =>
        name.Length is > 0 and <= MaxNameLength && name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c is '.' or '-' or '_')
            ? KindPrefix + name
            : throw new ArgumentException(
                $"'{name}' is not a valid workflow name; expected 1 to {MaxNameLength} lowercase letters, digits, dots, hyphens and underscores.",
                nameof(name));

    /// <summary>Returns the workflow of a kind, or null if the kind belongs to none.</summary>
    public static string? NameOf(string? kind) => kind?.StartsWith(KindPrefix, StringComparison.Ordinal) == true ? kind[KindPrefix.Length..] : null;

    /// <summary>Returns whether two types are nested alike in versions of one workflow, as they are after its class was copied.</summary>
    public static bool AreCopies(Type one, Type other) => PathOf(one) is { } path && path == PathOf(other);

    static string? PathOf(Type type)
    {
        if (type.GetCustomAttribute<WorkflowAttribute>() is { } declared) return declared.Name;
        if (type.DeclaringType is not { } outer || PathOf(outer) is not { } path) return null;
        return path + type.ToString()[outer.FullName!.Length..];
    }

    static WorkflowType Read(Type type)
    {
        var declared = type.GetCustomAttribute<WorkflowAttribute>() ?? throw new ArgumentException($"{type} has no name. Add [Workflow(\"name\")].");
        if (declared.Version < 1) throw new ArgumentException($"{type} has version {declared.Version}; expected at least 1.");
        _ = KindOf(declared.Name);
        var generic = type;
        while (generic.BaseType is { } parent && parent != typeof(Workflow)) generic = parent;
        return new WorkflowType(type, declared.Name, declared.Version, Payload.Of(generic.GenericTypeArguments[0]), declared.Cancellation);
    }
}
