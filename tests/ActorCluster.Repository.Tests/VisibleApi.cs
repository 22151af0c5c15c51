using System.ComponentModel;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace ActorCluster.Repository.Tests;

/// <summary>The types of some libraries that IntelliSense shows, and the paths by which a user arrives at them.</summary>
sealed class VisibleApi(IEnumerable<Assembly> libraries)
{
    const BindingFlags Declared =
        BindingFlags.DeclaredOnly | BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;

    public IReadOnlySet<Type> Types { get; } = libraries.SelectMany(library => library.GetExportedTypes()).Where(IsShown).ToHashSet();

    /// <summary>Returns the visible types that are not named, and that a user cannot reach from a named type.</summary>
    public IEnumerable<Type> Unreachable(Func<Type, bool> isNamed)
    {
        var reached = new HashSet<Type>();
        var found = Types.Where(type => type.DeclaringType is null && isNamed(type)).ToList();
        do
        {
            reached.UnionWith(found);
            var mentioned = found.SelectMany(MentionedBy).SelectMany(PartsOf).ToHashSet();
            found = [.. Types.Except(reached).Where(type => mentioned.Contains(type) || IsUsedWithoutName(type, reached))];
        }
        while (found.Count > 0);

        return Types.Except(reached);
    }

    /// <summary>A user matches the cases of an abstract class, and finds extension methods on the type that they extend.</summary>
    static bool IsUsedWithoutName(Type type, HashSet<Type> reached) =>
        (type.BaseType is { IsAbstract: true } parent && reached.Contains(DefinitionOf(parent)))
        || (type.IsDefined(typeof(ExtensionAttribute), inherit: false) && Extended(type).Any(target => reached.Contains(target) || !IsOurs(target)));

    static IEnumerable<Type> Extended(Type type) =>
        from method in type.GetMethods(Declared)
        where IsShown(method) && method.IsDefined(typeof(ExtensionAttribute))
        select PartsOf(method.GetParameters()[0].ParameterType).FirstOrDefault() ?? typeof(object);

    static bool IsOurs(Type type) => type.Assembly.GetName().Name!.StartsWith("ActorCluster", StringComparison.Ordinal);

    static IEnumerable<Type?> MentionedBy(Type type) =>
        [type.BaseType, type.DeclaringType, .. type.GetInterfaces(), .. type.GetMembers(Declared).Where(IsShown).SelectMany(SignatureOf)];

    static IEnumerable<Type?> SignatureOf(MemberInfo member) => member switch
    {
        Type nested => [nested],
        FieldInfo field => [field.FieldType],
        PropertyInfo property => [property.PropertyType, .. property.GetIndexParameters().Select(index => index.ParameterType)],
        EventInfo @event => [@event.EventHandlerType],
        MethodBase method => [(method as MethodInfo)?.ReturnType, .. method.GetParameters().Select(parameter => parameter.ParameterType)],
        _ => [],
    };

    /// <summary>Returns the types of which a type is composed, such as its elements, its type arguments and their constraints.</summary>
    static IEnumerable<Type> PartsOf(Type? type) => type switch
    {
        null => [],
        { HasElementType: true } => PartsOf(type.GetElementType()),
        { IsGenericParameter: true } => type.GetGenericParameterConstraints().Select(DefinitionOf),
        _ => [DefinitionOf(type), .. type.GenericTypeArguments.SelectMany(PartsOf)],
    };

    static Type DefinitionOf(Type type) => type.IsGenericType ? type.GetGenericTypeDefinition() : type;

    static bool IsShown(MemberInfo member) => member.GetCustomAttribute<EditorBrowsableAttribute>(inherit: false)?.State != EditorBrowsableState.Never
        && member switch
        {
            Type type => !type.IsSpecialName && (type.DeclaringType is null || IsShown(type.DeclaringType)),
            FieldInfo field => field.IsPublic || field.IsFamily || field.IsFamilyOrAssembly,
            PropertyInfo property => property.GetAccessors(nonPublic: true).Any(IsAccessible),
            EventInfo @event => IsAccessible(@event.AddMethod!),
            // An accessor is shown as its property or event, which may be hidden.
            MethodBase method => IsAccessible(method) && (!method.IsSpecialName || method.IsConstructor),
            _ => false,
        };

    static bool IsAccessible(MethodBase method) => method.IsPublic || method.IsFamily || method.IsFamilyOrAssembly;
}
