/** One file per probe, named after its kind. `shared/` holds code that several of them use. */
export {};
