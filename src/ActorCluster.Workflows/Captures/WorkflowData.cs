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

    /// <summary>Gets whether the code could change data through it. An override could assign a field that the code itself only reads.</summary>
    public bool CanChange => Owner is Workflow ? !IsExcluded : !IsOnlyRead;

    public bool Is(Variable other) => Owner == other.Owner && Field == other.Field;

    /// <summary>Returns whether a variable has not been assigned. Equality would not suffice for a record that was replaced by its copy.</summary>
    public static bool IsSame(object? one, object? other) => one is ValueType or string ? one.Equals(other) : one == other;
}

/// <summary>What the code of a step, a call or a validator can reach.</summary>
sealed class Captures
{
    public static readonly Captures None = new();

    public List<Variable> Variables { get; } = [];

    /// <summary>Gets or sets whether it can reach the workflow or one of its services.</summary>
    public bool HasServices { get; set; }
}

/// <summary>Finds the data that the code of one execution shares with its steps and calls.</summary>
/// <param name="workflow">The workflow, before its code has run.</param>
/// <param name="create">Creates another object of the workflow.</param>
sealed class WorkflowData(Workflow workflow, Func<Workflow> create)
{
    static readonly TypeCache<Type[]> InjectedElements = new(InjectedElementsOf);

    readonly Type[] _injectedElements = InjectedElements.Of(workflow.GetType());
    readonly (FieldInfo Field, object? Value)[] _constructed =
        Array.ConvertAll(ObjectLayout.Of(workflow).Fields, field => (field, field.GetValue(workflow)));

    public static UsedMembers UsedMembers { get; } = new(typeof(Workflow), DataShape.IsScalarType);

    public ForeignObjects Foreign { get; } = new(workflow);

    public SerializedHash Serialized => field ??= new();

    ForeignObjects OfTwin => field ??= new(create());

    public DataHasher NewHasher() => new(Foreign, isOfRelease: false);

    /// <summary>Returns whether an object is not the workflow's own. A second workflow shows what the constructor has not created.</summary>
    public bool IsService(object value) => Foreign.IsInjected(value)
        || (_injectedElements.Length > 0 && Array.Exists(_injectedElements, value.GetType().IsAssignableTo))
        || (Foreign.Contains(value) && OfTwin.Contains(value));

    public bool IsOfApplication(object value) => value.GetType().Assembly == workflow.GetType().Assembly;

    public Captures CapturesOf(Delegate code)
    {
        var captures = new Captures();
        var visited = new List<(object Owner, MethodInfo)>();
        Collect(code.Target, code.Method, captures, visited);

        // These come last, because the name of a variable in a history depends on those before it.
        if (HasVisited(visited, workflow, method: null)) AddOtherFields(captures);
        foreach (var (owner, _) in visited)
        {
            if (DataShape.IsOfMicrosoft(owner.GetType())) captures.Variables.Add(MethodTarget.VariableOf(owner));
        }

        return captures;
    }

    /// <summary>Returns the types of the services that the constructor gets in collections, as in <c>IEnumerable&lt;INotifier&gt;</c>.</summary>
    static Type[] InjectedElementsOf(Type workflow) =>
    [
        .. workflow.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .SelectMany(constructor => constructor.GetParameters())
            .Where(parameter => TypeRules.Is(parameter.ParameterType, typeof(IEnumerable<>)))
            .Select(parameter => parameter.ParameterType.GenericTypeArguments[0])
            .Where(element => element != typeof(object) && !DataShape.IsScalarType(element)),
    ];

    /// <summary>An application's object may have its own equality, so this compares references.</summary>
    static bool HasVisited(List<(object Owner, MethodInfo Method)> visited, object owner, MethodInfo? method)
    {
        foreach (var earlier in visited)
            if (earlier.Owner == owner && (method is null || earlier.Method == method)) return true;
        return false;
    }

    void Collect(object? owner, MethodInfo method, Captures captures, List<(object Owner, MethodInfo)> visited)
    {
        captures.HasServices |= owner == workflow || IsInjected(owner);
        if (owner is null || Foreign.IsInjected(owner) || HasVisited(visited, owner, method)) return;
        visited.Add((owner, method));
        if (DataShape.IsOfMicrosoft(owner.GetType())) return;
        foreach (var (field, isOnlyRead) in UsedMembers.FieldsOf(method, owner.GetType()))
        {
            var value = field.GetValue(owner);
            var isInitial = owner == workflow ? HasInitialValue(field, value) : Foreign.Contains(owner);
            captures.HasServices |= IsInjected(value);
            if (isInitial && IsInjected(value) && !(owner == workflow && WorkflowFields.IsExcluded(field))) continue;
            if (CompilerNames.IsScope(field)) Collect(value, method, captures, visited);
            else if (CompilerNames.HasNoSourceName(field)) continue; // The compiler caches a nested lambda here.
            else if (value is Delegate inner) Collect(inner.Target, inner.Method, captures, visited);
            else Add(captures.Variables, new Variable(owner, field) { IsInitial = isInitial, IsOnlyRead = isOnlyRead });
        }
    }

    void AddOtherFields(Captures captures)
    {
        foreach (var (field, first) in _constructed)
        {
            var value = field.GetValue(workflow);
            var isConstant = field.IsInitOnly && (value is null || DataShape.Of(value.GetType()).IsScalar);
            if (isConstant || (value == first && IsInjected(value) && !WorkflowFields.IsExcluded(field))) continue;
            var variable = new Variable(workflow, field) { IsInitial = Equals(first, value), IsIndirect = true };
            if (!captures.Variables.Exists(variable.Is)) captures.Variables.Add(variable);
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

    /// <summary>Holds the object of a delegate such as <c>ids.Add</c>, which no variable of the step refers to.</summary>
    sealed class MethodTarget(object target)
    {
        static readonly FieldInfo Field = MemberDiscovery.FieldsOf(typeof(MethodTarget)).Single();

        public object Target => target;

        public static Variable VariableOf(object target) => new(new MethodTarget(target), Field) { IsIndirect = true };
    }
}
