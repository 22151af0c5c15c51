using System.Reflection;
using ActorCluster.Serialization;

namespace ActorCluster.Workflows;

/// <summary>A local variable or a field of workflow code that a step or a call uses.</summary>
sealed record Variable(object Owner, FieldInfo Field)
{
    /// <summary>Gets the name in the source code, which the compiler puts in angle brackets for a property or a primary constructor.</summary>
    public string Name => CompilerNames.VariableName(Field);

    public object? Value => Field.GetValue(Owner);

    /// <summary>Gets whether it is a field that has the value from the constructor, which is the same for every operation.</summary>
    public bool IsInitial { get; init; }

    /// <summary>Gets or sets whether the code reads nothing but scalars from it.</summary>
    public bool IsOnlyRead { get; set; }

    /// <summary>Gets whether it is a field of the workflow that the code does not name, but could reach through <c>this</c>.</summary>
    public bool IsIndirect { get; init; }

    /// <summary>Gets whether an attribute excludes it. It remains a variable, so that a replay can skip its recorded changes.</summary>
    public bool IsExcluded => Owner is Workflow && WorkflowFields.IsExcluded(Field);

    /// <summary>Gets whether the code names it, and no attribute excludes it.</summary>
    public bool IsNamed => !IsIndirect && !IsExcluded;

    public bool Is(Variable other) => Owner == other.Owner && Field == other.Field;

    /// <summary>Returns whether a variable has not been assigned. Equality would not suffice for a record that was replaced by its copy.</summary>
    public static bool IsSame(object? one, object? other) => one is ValueType or string ? one.Equals(other) : one == other;
}

/// <summary>Finds the data that the code of one execution shares with its steps and calls.</summary>
/// <param name="workflow">The workflow, before its code has run.</param>
/// <param name="create">Creates another object of the workflow.</param>
sealed class WorkflowData(Workflow workflow, Func<Workflow> create)
{
    readonly (FieldInfo Field, object? Value)[] _constructed =
        Array.ConvertAll(ObjectLayout.Of(workflow).Fields, field => (field, field.GetValue(workflow)));

    public static UsedMembers UsedMembers { get; } = new(typeof(Workflow), DataShape.IsScalarType);

    public ForeignObjects Foreign { get; } = new(workflow);

    ForeignObjects OfTwin => field ??= new(create());

    public DataHasher NewHasher() => new(Foreign, isOfRelease: false);

    /// <summary>Returns whether an object is not the workflow's own. A second workflow shows what the constructor has not created.</summary>
    public bool IsExternal(object value) => Foreign.IsInjected(value) || (Foreign.Contains(value) && OfTwin.Contains(value));

    public bool IsOfApplication(object value) => value.GetType().Assembly == workflow.GetType().Assembly;

    /// <summary>A small object is watched even if the step only reads it, because a service such as a unit of work may still refer to it.</summary>
    public bool NeedsWatch(Variable variable)
    {
        if (!variable.IsOnlyRead) return true;
        if (DataShape.Of(variable.Field.FieldType).IsScalar) return false;
        var hasher = new ItemHasher(Foreign);
        hasher.Of(variable.Value);
        return !hasher.HasOmitted;
    }

    public List<Variable> VariablesOf(Delegate code)
    {
        var variables = new List<Variable>();
        var visited = new List<(object Owner, MethodInfo)>();
        Collect(code.Target, code.Method, variables, visited);

        // These come last, because the name of a variable in a history depends on those before it.
        if (HasVisited(visited, workflow, method: null)) AddOtherFields(variables);
        return variables;
    }

    /// <summary>An application's object may have its own equality, so this compares references.</summary>
    static bool HasVisited(List<(object Owner, MethodInfo Method)> visited, object owner, MethodInfo? method)
    {
        foreach (var earlier in visited)
            if (earlier.Owner == owner && (method is null || earlier.Method == method)) return true;
        return false;
    }

    void Collect(object? owner, MethodInfo method, List<Variable> variables, List<(object Owner, MethodInfo)> visited)
    {
        if (owner is null || Foreign.IsInjected(owner) || HasVisited(visited, owner, method)) return;
        visited.Add((owner, method));
        if (DataShape.IsOfMicrosoft(owner.GetType())) return;
        foreach (var (field, isOnlyRead) in UsedMembers.FieldsOf(method, owner.GetType()))
        {
            var value = field.GetValue(owner);
            var isInitial = owner == workflow ? HasInitialValue(field, value) : Foreign.Contains(owner);
            if (isInitial && IsInjected(value) && !(owner == workflow && WorkflowFields.IsExcluded(field))) continue;
            if (CompilerNames.IsScope(field)) Collect(value, method, variables, visited);
            else if (CompilerNames.HasNoSourceName(field)) continue; // The compiler caches a nested lambda here.
            else if (value is Delegate inner) Collect(inner.Target, inner.Method, variables, visited);
            else Add(variables, new Variable(owner, field) { IsInitial = isInitial, IsOnlyRead = isOnlyRead });
        }
    }

    void AddOtherFields(List<Variable> variables)
    {
        foreach (var (field, first) in _constructed)
        {
            var value = field.GetValue(workflow);
            var isConstant = field.IsInitOnly && (value is null || DataShape.Of(value.GetType()).IsScalar);
            if (isConstant || (value == first && IsInjected(value) && !WorkflowFields.IsExcluded(field))) continue;
            var variable = new Variable(workflow, field) { IsInitial = Equals(first, value), IsIndirect = true };
            if (!variables.Exists(variable.Is)) variables.Add(variable);
        }
    }

    bool IsInjected(object? value) => value is not null && Foreign.IsInjected(value);

    static void Add(List<Variable> variables, Variable used)
    {
        foreach (var known in variables)
        {
            if (!known.Is(used)) continue;
            known.IsOnlyRead &= used.IsOnlyRead;
            return;
        }

        variables.Add(used);
    }

    bool HasInitialValue(FieldInfo field, object? value) => Array.Exists(_constructed, first => first.Field == field && Equals(first.Value, value));
}
