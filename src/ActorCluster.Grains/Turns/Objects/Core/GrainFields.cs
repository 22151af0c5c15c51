using System.Reflection;
using ActorCluster.Serialization;

namespace ActorCluster.Grains.Turns;

/// <summary>Fails a turn that changes a copy of stored data through a field of the grain, which has kept that copy from an earlier turn.</summary>
sealed class GrainFields
{
    static readonly TypeCache<ClassFields> Known = new(static type => new ClassFields(type));

    readonly ReplicatedGrain _grain;
    readonly ClassFields _class;
    readonly ObjectWatch _watch;

    GrainFields(ReplicatedGrain grain, ClassFields fields)
    {
        _grain = grain;
        _class = fields;
        _watch = new ObjectWatch(grain, fields.Fields, grain.SearchLimit);
    }

    /// <summary>Returns the search that suits a grain's class.</summary>
    public static ReferenceSearch SearchOf(ReplicatedGrain grain) => Known.Of(grain.GetType()).Search;

    /// <summary>Returns whether a field of a grain can pass an object to a suspended method, as a task or a channel does.</summary>
    public static bool CanHandOver(ReplicatedGrain grain) => Known.Of(grain.GetType()).HasSignals;

    /// <summary>Returns null for most grains, whose fields hold only services and scalars.</summary>
    /// <param name="grain">A new grain.</param>
    /// <param name="constructed">The state that its constructor has used, or null.</param>
    public static GrainFields? Of(ReplicatedGrain grain, WorkingCopy? constructed)
    {
        var known = Known.Of(grain.GetType());
        if (known.Fields.Length == 0) return null;
        var fields = new GrainFields(grain, known);
        if (constructed is not null) fields._watch.Update(new TurnParts([constructed], null));
        return fields;
    }

    /// <summary>Gets what the grain's code has put into its fields. A read-only field itself may hold an object from outside.</summary>
    public IEnumerable<(object Value, bool IsReadOnly)> Values =>
        from declared in _class.Fields
        let value = declared.Info.GetValue(_grain)
        where value is not null && !declared.IsInjected
        select (value, declared.Info.IsInitOnly);

    /// <param name="isReadOnly">Whether the turn can store nothing.</param>
    /// <param name="isAlone">Whether no other turn can have changed the objects.</param>
    public void BeginTurn(bool isReadOnly, bool isAlone)
    {
        if (isAlone) _watch.NoteOutsideChanges();
        if (!isReadOnly) _watch.BeginWrite();
    }

    public void EndWrite() => _watch.EndWrite();

    /// <summary>Accepts what a turn has done to the kept objects, because it has failed anyway, and finds those that it has kept.</summary>
    /// <param name="dropped">The turn's copies.</param>
    /// <param name="isAlone">Whether no other turn can have changed the objects.</param>
    public void AfterFailure(TurnParts dropped, bool isAlone)
    {
        if (isAlone) _watch.Rebase();
        _watch.Update(dropped);
    }

    /// <summary>Checks the kept objects after a turn has saved its copies, and finds those that are kept from now on.</summary>
    /// <param name="work">The turn's work.</param>
    /// <param name="isAlone">Whether no other turn can have changed the objects.</param>
    /// <exception cref="InvalidOperationException">A kept object has changed.</exception>
    public void Check(UnitOfWork work, bool isAlone)
    {
        var hasNoCopies = !work.HasCopies && work.RolledBackCopies.Count == 0;
        if (hasNoCopies && _watch.IsEmpty) return;
        var current = TurnParts.Of(work);
        string? problem = null;
        foreach (var lost in isAlone ? _watch.TakeLostChanges(current) : [])
        {
            // A read stores nothing anyway, and may fill a private cache of a value.
            if (work.IsReadOnly && lost.Collection is not null) continue;
            if (lost.FailsTurn) problem = $"{_grain.GetType().Name}.{lost.Holder} refers to {lost.Description}";
            else _grain.FaultLog?.KeptObjectChanged(_grain.Kind, _grain.Identity, lost.Holder, lost.IsStoredElsewhere);
        }

        _watch.Update(current);
        if (problem is null) return;
        throw new InvalidOperationException(
            $"{problem} from an earlier turn, and a change to that copy is not stored. " +
            "Read it again in every call, for example through a property. If the grain stores the object again later, mark the field " +
            "[NonSerialized], which disables this check.");
    }

    sealed record Field(FieldInfo Info, bool IsInjected, ReferenceSearch Search) : Holder(CompilerNames.SourceName(Info), Info.GetValue, Search);

    /// <summary>The fields of a grain class that can refer to stored data.</summary>
    sealed class ClassFields
    {
        public ClassFields(Type grain)
        {
            var services = grain.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
                .SelectMany(constructor => constructor.GetParameters(), (_, parameter) => parameter.ParameterType)
                .Where(type => type != typeof(object))
                .ToArray();
            Search = new ReferenceSearch(services);
            var searchOfServices = new ReferenceSearch(services) { EntersOnlyContainers = true };
            Fields =
            [
                .. from field in MemberDiscovery.FieldsOf(grain)
                   where ObjectLayout.CanRefer(field.FieldType) && !MemberDiscovery.IsIgnored(field)
                   where !ReferenceSearch.IsRuntime(field.DeclaringType!)
                   let isFixed = field.IsInitOnly || CompilerNames.IsCapturedParameter(field)
                   let isInjected = isFixed && field.FieldType != typeof(object) && Array.Exists(services, field.FieldType.IsAssignableFrom)
                   where !isInjected || ObjectLayout.OfType(field.FieldType).IsContainer
                   orderby isInjected // Each object is visited once, so the searches that enter more come first.
                   select new Field(field, isInjected, isInjected ? searchOfServices : Search),
            ];
            HasSignals = Array.Exists(Fields, field => PassesObjects(field.Info.FieldType));
        }

        public Field[] Fields { get; }

        public ReferenceSearch Search { get; }

        public bool HasSignals { get; }

        static bool PassesObjects(Type type) => Array.Exists(
            type.GenericTypeArguments, argument => ReferenceSearch.IsSignal(type) ? ObjectLayout.CanRefer(argument) : PassesObjects(argument));
    }
}
