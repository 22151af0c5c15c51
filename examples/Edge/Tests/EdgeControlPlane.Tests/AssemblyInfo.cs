[assembly: AssemblyTrait(Suite.Name, Suite.Long)]
