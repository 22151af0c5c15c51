using System.Reflection;
using System.Runtime.CompilerServices;

namespace ActorCluster.Workflows;

/// <summary>A local variable or a field of workflow code that a step or a call uses.</summary>
sealed record Variable(object Owner, FieldInfo Field)
{
    /// <summary>Gets the name in the source code, which the compiler puts in angle brackets for a property or a primary constructor.</summary>
    public string Name => Field.Name is ['<', ..] ? Field.Name[1..Field.Name.IndexOf('>', StringComparison.Ordinal)] : Field.Name;

    public object? Value => Field.GetValue(Owner);

    /// <summary>Returns whether a variable has not been assigned. Equality would not suffice for a record that was replaced by its copy.</summary>
    public static bool IsSame(object? one, object? other) => one is ValueType or string ? one.Equals(other) : one == other;
}

/// <summary>Finds the data that the code of one execution shares with its steps and calls.</summary>
/// <param name="workflow">The workflow, before its code has run.</param>
sealed class WorkflowData(Workflow workflow)
{
    readonly ForeignObjects _foreign = new(workflow);

    /// <summary>A field that still has the value from the constructor is a service or a setting.</summary>
    readonly (FieldInfo Field, object? Value)[] _constructed =
        [.. UsedMembers.AllFields(workflow.GetType()).Select(field => (field, field.GetValue(workflow)))];

    public DataClasses Classes { get; } = new();

    public DataHasher NewHasher() => new(_foreign, Classes);

    public List<Variable> VariablesOf(Delegate code)
    {
        var variables = new List<Variable>();
        Collect(code.Target, code.Method, variables, visited: []);
        return variables;
    }

    /// <summary>The compiler links a closure to those of the enclosing scopes, and to <c>this</c>, through fields with these names.</summary>
    static bool IsScope(FieldInfo field) => field.Name == "<>4__this" || field.Name.StartsWith("CS$<>", StringComparison.Ordinal);

    void Collect(object? owner, MethodInfo method, List<Variable> variables, HashSet<(int Owner, MethodInfo)> visited)
    {
        if (owner is null || _foreign.Contains(owner) || !visited.Add((RuntimeHelpers.GetHashCode(owner), method))) return;
        if (DataShape.IsOfFramework(owner.GetType())) return;
        foreach (var field in UsedMembers.FieldsOf(method, owner.GetType()))
        {
            var value = field.GetValue(owner);
            if (owner == workflow && Array.Exists(_constructed, first => first.Field == field && Equals(first.Value, value))) continue;
            if (IsScope(field)) Collect(value, method, variables, visited);
            else if (field.Name.StartsWith("<>", StringComparison.Ordinal)) continue; // The compiler caches a nested lambda here.
            else if (value is Delegate inner) Collect(inner.Target, inner.Method, variables, visited);
            else if (!variables.Exists(known => known.Owner == owner && known.Field == field)) variables.Add(new Variable(owner, field));
        }
    }
}
