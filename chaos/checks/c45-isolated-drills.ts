import { ViolationList, type HistoryCheck } from './check.ts';

/** A restored broker that has taken over nothing leaves the objects of production and of earlier drills alone. */
export const isolatedDrills: HistoryCheck = {
  id: 'C45',
  title: "a drill never touches another history's objects",
  run({ recovery: { drills } }) {
    const list = new ViolationList();
    for (const { changes, event } of drills)
      for (const { key, change } of changes) list.add(`${key} was ${change} during a drill`, [event]);
    return list.result({
      drills: drills.length,
      objects: drills.reduce((sum, { objects }) => sum + objects, 0),
    });
  },
};
