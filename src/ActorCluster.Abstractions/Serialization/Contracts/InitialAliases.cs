using System.Reflection;

namespace ActorCluster.Serialization;

/// <summary>
/// The references from fields that are not stored to the initial values of stored ones, which a constructor creates with code such as
/// <c>_view = _items.AsReadOnly()</c>. A read replaces those values, so the references must follow.
/// </summary>
/// <param name="paths">The fields that lead from an instance to each such value.</param>
/// <param name="holders">The fields that are not stored, and that refer to one of those values.</param>
sealed class InitialAliases(FieldInfo[][] paths, FieldInfo[] holders)
{
    const int MaxPathLength = 8;

    /// <summary>Returns null for most types, whose constructors create no such reference.</summary>
    public static InitialAliases? Find(ObjectContract contract)
    {
        if (contract.IsOpaque || contract.Factory.Prototype is not { } prototype) return null;
        var stored = MemberDiscovery.DataFields(contract.Type).Except(contract.RestoredFields).ToArray();
        var others = MemberDiscovery.FieldsOf(contract.Type).Except(stored).Except(contract.Events).Where(CanRefer).ToArray();
        if (others.Length == 0) return null;

        var initial = new Dictionary<object, FieldInfo[]>(ReferenceEqualityComparer.Instance);
        Collect(prototype, stored, [], initial);
        var unchanged = initial.Keys.ToDictionary(value => value, value => value, ReferenceEqualityComparer.Instance);
        var holders = Array.FindAll(others, field => new Redirection(prototype, unchanged).Apply(prototype, field));
        if (holders.Length == 0) return null;

        // A value that all instances share, such as a static default, does not belong to the member.
        var second = contract.Factory.Create(contract.Factory.NewArguments());
        return new InitialAliases([.. initial.Where(entry => Follow(entry.Value, second) != entry.Key).Select(entry => entry.Value)], holders);
    }

    /// <summary>Returns the values that the references may lead to.</summary>
    public object?[] ValuesOf(object instance) => Array.ConvertAll(paths, path => Follow(path, instance));

    /// <summary>Redirects the references from the values that a new instance had to those that it has now.</summary>
    public void Redirect(object instance, object?[] initial)
    {
        var replacements = new Dictionary<object, object>(ReferenceEqualityComparer.Instance);
        foreach (var (before, after) in initial.Zip(ValuesOf(instance)))
            if (before is not null) replacements[before] = after ?? before;
        var redirection = new Redirection(instance, replacements);
        foreach (var holder in holders) redirection.Apply(instance, holder);
    }

    static bool CanRefer(FieldInfo field) => ObjectLayout.CanRefer(field.FieldType);

    static object? Follow(FieldInfo[] path, object? value) =>
        path.Aggregate(value, (owner, field) => field.DeclaringType!.IsInstanceOfType(owner) ? field.GetValue(owner) : null);

    static void Collect(object owner, FieldInfo[] fields, FieldInfo[] path, Dictionary<object, FieldInfo[]> found)
    {
        foreach (var field in fields.Where(CanRefer))
        {
            if (field.GetValue(owner) is not { } value || !CanChangeInPlace(value)) continue;
            FieldInfo[] longer = [.. path, field];
            if (value is not ValueType && !found.TryAdd(value, longer)) continue;
            if (longer.Length < MaxPathLength && !TypeRules.IsFramework(value.GetType()))
                Collect(value, MemberDiscovery.DataFields(value.GetType()), longer, found);
        }
    }

    /// <summary>Any other value can only be replaced, which leaves the other references to it as they are in plain C# too.</summary>
    static bool CanChangeInPlace(object value) => ObjectLayout.Of(value) is { IsImmutable: false } layout
        && value.GetType().Namespace is not ("System.Collections.Immutable" or "System.Collections.Frozen")
        && (value is Array || Array.Exists(layout.Fields, field => !field.IsInitOnly || CanRefer(field)));

    /// <summary>Replaces references in the objects that a field leads to, without entering the instance or its stored values.</summary>
    sealed class Redirection(object instance, Dictionary<object, object> replacements)
    {
        /// <summary>A helper can also refer to a large graph that all instances share, such as that of a logger.</summary>
        const int MaxDepth = 12;

        readonly HashSet<object> _visited = new(ReferenceEqualityComparer.Instance) { instance };
        int _found;

        /// <summary>Returns whether the field leads to a value that is replaced.</summary>
        public bool Apply(object owner, FieldInfo field, int depth = 0)
        {
            var found = _found;
            var before = field.GetValue(owner);
            var after = Redirect(before, depth + 1);
            if (_found == found) return false;
            if ((after != before || after is ValueType) && field.FieldType.IsInstanceOfType(after)) field.SetValue(owner, after);
            return true;
        }

        object? Redirect(object? value, int depth)
        {
            if (value is null || depth > MaxDepth) return value;
            if (replacements.TryGetValue(value, out var replacement))
            {
                _found++;
                return replacement;
            }

            if (value is Delegate function) return Delegate.Combine([.. function.GetInvocationList().Select(part => Rebind(part, depth))]);
            var layout = ObjectLayout.Of(value);
            if (layout.IsImmutable || !_visited.Add(value)) return value;
            foreach (var field in layout.Fields.Where(CanRefer)) Apply(value, field, depth);
            if (layout.HasLinkedItems && value.GetType().IsSZArray) RedirectItems((Array)value, depth);
            return value;
        }

        void RedirectItems(Array items, int depth)
        {
            for (var i = 0; i < items.Length; i++)
            {
                var found = _found;
                var after = Redirect(items.GetValue(i), depth + 1);
                if (_found > found && items.GetType().GetElementType()!.IsInstanceOfType(after)) items.SetValue(after, i);
            }
        }

        Delegate Rebind(Delegate function, int depth)
        {
            var target = Redirect(function.Target, depth + 1);
            if (target == function.Target) return function;
            return Delegate.CreateDelegate(function.GetType(), target, function.Method, throwOnBindFailure: false) ?? function;
        }
    }
}
