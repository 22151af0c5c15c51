using System.Reflection;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Turns;

/// <summary>Rejects an <see cref="IndexedAttribute"/> inside the types of a state's members, where it would have no effect.</summary>
static class NestedIndexes
{
    /// <summary>Ends the search in generic types that expand without limit.</summary>
    const int MaxDepth = 16;

    /// <exception cref="ArgumentException">A nested type has the attribute, and is not itself the state of a grain class.</exception>
    public static void Reject(Type grain, Type state)
    {
        HashSet<Type> seen = [];
        Visit(state, [], inCollection: false);

        void Visit(Type type, string[] path, bool inCollection)
        {
            type = Nullable.GetUnderlyingType(type) ?? type;
            if (path.Length > MaxDepth || !seen.Add(type)) return;
            if (type.IsArray || TypeRules.IsFramework(type))
            {
                foreach (var element in type.IsArray ? [type.GetElementType()!] : type.GenericTypeArguments) Visit(element, path, inCollection: true);
                return;
            }

            if (KindIndexes.Marked(type).FirstOrDefault(marked => !IsState(marked.Member.DeclaringType!)).Member is { } member)
                throw new ArgumentException($"[Indexed] has no effect on {type.Name}.{member.Name}, which " + (inCollection
                    ? $"is inside a collection of {state.Name}; index a computed property of the state instead."
                    : $"is nested in the state; put [GrainIndex(\"{string.Join('.', path)}.{member.Name}\")] on {state.Name} instead."));
            foreach (var field in MemberDiscovery.DataFields(type))
                Visit(field.FieldType, [.. path, CompilerNames.SourceName(field)], inCollection);
        }

        bool IsState(Type type) => type.IsAssignableFrom(state)
            || TypesOf(grain.Assembly).Union(TypesOf(type.Assembly)).Any(other => type.IsAssignableFrom(KindIndexes.StateOf(other)));
    }

    static IEnumerable<Type> TypesOf(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException e)
        {
            return e.Types.OfType<Type>();
        }
    }
}
